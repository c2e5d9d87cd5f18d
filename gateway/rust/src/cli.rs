//! The flags that every server has (docs/frontend.md), and the values of a server's own.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

pub use lexopt::Error;
use lexopt::{Arg, Parser, ValueExt};

/// What acknowledged writes survive.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Durable {
    Memory,
    Written,
    Synced,
}

impl Durable {
    const ALL: [Self; 3] = [Self::Memory, Self::Written, Self::Synced];

    /// The word for it, the same for all products.
    pub fn word(self) -> &'static str {
        ["memory", "written", "synced"][self as usize]
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Profile {
    Tuned,
    Stock,
}

impl Profile {
    const ALL: [Self; 2] = [Self::Tuned, Self::Stock];

    pub fn word(self) -> &'static str {
        ["tuned", "stock"][self as usize]
    }
}

#[derive(Debug, PartialEq)]
pub struct Common {
    pub profile: Profile,
    pub id: u64,
    pub addr: String,
    pub port: u16,
    pub raft_port: u16,
    /// The Raft addresses of all nodes, including spares.
    pub peers: Vec<String>,
    /// Nodes 1 to this number form the cluster.
    pub voters: usize,
    pub durable: Durable,
    pub data: PathBuf,
    pub max_connections: usize,
    pub workers: usize,
    pub shared: bool,
    /// The CPU time that the state machine spends on each write.
    pub apply_us: u64,
}

impl Common {
    /// The values in force, by the names of the flags that can change a figure.
    pub fn settings(&self) -> BTreeMap<&'static str, String> {
        let mut settings = BTreeMap::from([
            ("profile", self.profile.word().to_owned()),
            ("max-connections", self.max_connections.to_string()),
            ("workers", self.workers.to_string()),
            ("shared", self.shared.to_string()),
        ]);
        settings.extend((self.apply_us > 0).then(|| ("apply-us", self.apply_us.to_string())));
        settings
    }

    /// The share of an interval by which this node's first snapshot comes early. Nodes take turns,
    /// because snapshots on a majority's disks at once would delay every commit.
    pub fn snapshot_head_start(&self) -> f64 {
        ((self.id - 1) as f64 / self.voters as f64).fract()
    }
}

#[derive(Debug, PartialEq)]
pub enum Request<T> {
    Run(T),
    Help,
    Version,
}

impl<T> Request<T> {
    /// Turns the options of a run into others, or refuses them.
    pub fn complete<U>(self, complete: impl FnOnce(T) -> Result<U, String>) -> Result<Request<U>, String> {
        Ok(match self {
            Self::Run(options) => Request::Run(complete(options)?),
            Self::Help => Request::Help,
            Self::Version => Request::Version,
        })
    }
}

/// A flag whose value has not been read yet.
pub struct Flag<'a> {
    pub name: &'a str,
    parser: &'a mut Parser,
}

impl Flag<'_> {
    fn text(&mut self) -> Result<String, Error> {
        self.parser.value()?.string()
    }

    pub fn number(&mut self, min: u64, max: u64) -> Result<u64, Error> {
        let (name, value) = (self.name, self.text()?);
        let number = value.parse().ok().filter(|n| (min..=max).contains(n));
        number.ok_or_else(|| format!("--{name} {value:?}: expected a number from {min} to {max}").into())
    }

    /// Reads the word of one of `all`.
    pub fn choice<T: Copy>(&mut self, all: &[T], word: fn(T) -> &'static str) -> Result<T, Error> {
        let (name, value) = (self.name, self.text()?);
        all.iter().copied().find(|&one| word(one) == value).ok_or_else(|| {
            let mut words: Vec<_> = all.iter().copied().map(word).collect();
            let last = words.pop().unwrap_or_default();
            let or = if words.is_empty() { "" } else { " or " };
            format!("--{name} {value:?}: expected {}{or}{last}", words.join(", ")).into()
        })
    }

    pub fn boolean(&mut self) -> Result<bool, Error> {
        self.choice(&[true, false], |on| if on { "true" } else { "false" })
    }

    pub fn time(&mut self, least_ms: u64) -> Result<Duration, Error> {
        Ok(time(self.name, &self.text()?, least_ms)?)
    }

    pub fn unknown(&self) -> Error {
        Arg::Long(self.name).unexpected()
    }
}

/// Reads the arguments after the program's name. `ports` are the defaults for clients and Raft,
/// and `own` reads every other flag. The error is one line.
pub fn parse(
    args: impl IntoIterator<Item = OsString>,
    ports: (u16, u16),
    own: impl FnMut(&mut Flag) -> Result<(), Error>,
) -> Result<Request<Common>, String> {
    read(Parser::from_args(args), ports, own).map_err(|e| e.to_string())
}

fn read(
    mut parser: Parser,
    (port, raft_port): (u16, u16),
    mut own: impl FnMut(&mut Flag) -> Result<(), Error>,
) -> Result<Request<Common>, Error> {
    let mut voters = None;
    let mut options = Common {
        profile: Profile::Tuned,
        id: 0,
        addr: String::new(),
        port,
        raft_port,
        peers: Vec::new(),
        voters: 0,
        durable: Durable::Memory,
        data: PathBuf::new(),
        max_connections: 16384,
        workers: 1,
        shared: false,
        apply_us: 0,
    };
    while let Some(arg) = parser.next()? {
        let Arg::Long(name) = arg else { return Err(arg.unexpected()) };
        let name = name.to_owned();
        let mut flag = Flag { name: &name, parser: &mut parser };
        match flag.name {
            "id" => options.id = flag.number(1, 1 << 32)?,
            "addr" => options.addr = flag.text()?,
            "port" => options.port = flag.number(1, 65535)? as u16,
            "raft-port" => options.raft_port = flag.number(1, 65535)? as u16,
            "peers" => options.peers = flag.text()?.split(',').map(str::to_owned).collect(),
            "voters" => voters = Some(flag.number(1, 1 << 32)? as usize),
            "profile" => options.profile = flag.choice(&Profile::ALL, Profile::word)?,
            "durable" => options.durable = flag.choice(&Durable::ALL, Durable::word)?,
            "data" => options.data = flag.parser.value()?.into(),
            "max-connections" => options.max_connections = flag.number(1, 1 << 20)? as usize,
            "workers" => options.workers = flag.number(1, 1024)? as usize,
            "shared" => options.shared = flag.boolean()?,
            "apply-us" => options.apply_us = flag.number(0, 1_000_000)?,
            "help" => return Ok(Request::Help),
            "version" => return Ok(Request::Version),
            _ => own(&mut flag)?,
        }
    }
    if options.id == 0 {
        return Err("--id is missing: the node's number, from 1".into());
    }
    if options.addr.is_empty() {
        return Err("--addr is missing: the node's own address".into());
    }
    if options.shared && options.apply_us > 0 {
        // As in the Go servers: with one worker, applying would stop the node, whatever the library.
        options.workers = options.workers.max(2);
    }
    let peers = options.peers.len();
    options.voters = voters.unwrap_or(peers);
    if options.voters > peers {
        return Err(format!("--voters {}: --peers lists only {peers} nodes", options.voters).into());
    }
    if (options.durable == Durable::Memory) != options.data.as_os_str().is_empty() {
        return Err("--data: a folder with --durable written and synced, and none with memory".into());
    }
    Ok(Request::Run(options))
}

/// Reads a time as Go writes it, with one unit: least_ms to a minute.
fn time(name: &str, text: &str, least_ms: u64) -> Result<Duration, String> {
    let units = [("ms", 0.001), ("s", 1.0), ("m", 60.0)];
    let (number, unit) = text.split_at(text.find(|c: char| c.is_ascii_alphabetic()).unwrap_or(text.len()));
    units
        .into_iter()
        .find(|(name, _)| *name == unit)
        .and_then(|(_, seconds)| Duration::try_from_secs_f64(number.parse::<f64>().ok()? * seconds).ok())
        .filter(|time| (Duration::from_millis(least_ms)..=Duration::from_secs(60)).contains(time))
        .ok_or_else(|| format!("--{name} {text:?}: expected a time from {least_ms}ms to 1m, as 2s or 500ms"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times() {
        for (text, ms) in [("2s", 2000), ("500ms", 500), ("1.5s", 1500), ("0.5m", 30_000)] {
            assert_eq!(time("t", text, 10), Ok(Duration::from_millis(ms)), "{text}");
        }
        for text in ["", "2", "s", "-1s", "2h", "2 s", "NaNs", "1e99m", "1m30s", "9ms", "2m"] {
            assert!(time("t", text, 10).unwrap_err().contains("as 2s or 500ms"), "{text}");
        }
    }
}
