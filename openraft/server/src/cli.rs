//! The command line.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::time::Duration;

use gateway::cli::{self, Common, Durable, Error, Flag, Profile, Request};

use crate::release::{LIBRARY, PIPELINE};

const V09: bool = cfg!(feature = "v09");

#[cfg(not(feature = "v09"))]
macro_rules! release_flags {
    () => {
        "  --max-payload N         entries in one append, of 4 MiB at most (300)
  --max-inflight N        unanswered appends per follower, at most 1024 (1024)
  --batch-linger-ms N     time for which the leader waits for more writes to append (0)
  --early-broadcast BOOL  replicate each batch before the next message is handled (false)
  --pre-vote BOOL         hold a pre-vote before each election (true)
  --group-commit BOOL, --tuned-transport BOOL
                          workarounds for openraft 0.9, without effect here
"
    };
}

#[cfg(feature = "v09")]
macro_rules! release_flags {
    () => {
        "  --max-payload N         entries in one append, of 4 MiB at most (16384)
  --group-commit BOOL     report appends as flushed early, so that they share a sync (true)
  --tuned-transport BOOL  do not wait for the answer to a commit notice, and use the late
                          answer to an append that timed out (true)
"
    };
}

pub const HELP: &str = concat!(
    "\
openraft-server: one node of a replicated key-value store on openraft

  openraft-server --id N --addr HOST [flags]

  --id N                  the node's number, from 1
  --addr HOST             the node's own address; both ports are bound to it alone
  --frontend WORD         native (the HTTP API) or common (docs/frontend.md) (native)
  --profile WORD          tuned, or stock for the library's defaults; the defaults below
                          are those of tuned (tuned)
  --port N                the front end (21001)
  --raft-port N           Raft (22001); the same distance from --port on every node
  --peers A,B,C           Raft addresses of all nodes, including spares
  --voters N              nodes 1 to N form the cluster; the others are spares (all)
  --durable WORD          what acknowledged writes survive: memory (nothing), written
                          (the end of all processes), synced (a loss of power) (memory)
  --data DIR              folder of log and snapshots, with written and synced
  --election-timeout T    silence after which a follower stands for election at the
                          earliest, as 2s or 500ms (2s)
  --heartbeat T           the heartbeat interval, and with 0.9 the timeout of an append: a
                          sixth of --election-timeout at most (a tenth)
  --snapshot-every N      entries between snapshots (20000 in memory, 500000 on disk)
  --keep N                entries kept behind a snapshot for followers that lag (100000)
  --log-mib N             memory for entries, in MiB; beyond it fewer are kept (256)
",
    release_flags!(),
    "  --write-timeout-ms N    a write without a quorum is answered with an error (2000)
  --max-connections N     connections to the API (16384, or what the file limit allows)
  --workers N             threads (1)
  --apply-us N            CPU time per write; with --shared, at least 2 workers then run (0)
  --shared BOOL           other nodes run on this host: allow timers to be 1 ms late (false)
  --answer-only           the front end without Raft: acknowledges every write at once
  --apply                 with --answer-only and --frontend common, also apply the writes
  --allow-debug           start although this is a debug build, for tests
  --version, --help

Under the name openraft-null, it implies --id 1 --frontend common --answer-only.
"
);

/// The client protocol, which also selects the state machine.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Frontend {
    #[default]
    Native,
    Common,
}

impl Frontend {
    pub const ALL: [Self; 2] = [Self::Native, Self::Common];

    pub fn word(self) -> &'static str {
        ["native", "common"][self as usize]
    }
}

/// The flags of this server alone, as they were given.
#[derive(Default)]
struct Given {
    frontend: Frontend,
    election_timeout: Option<Duration>,
    heartbeat: Option<Duration>,
    max_payload: Option<u64>,
    max_inflight: Option<u64>,
    batch_linger_ms: u64,
    early_broadcast: bool,
    pre_vote: Option<bool>,
    snapshot_every: Option<u64>,
    keep: Option<u64>,
    log_mib: Option<u64>,
    group_commit: Option<bool>,
    tuned_transport: Option<bool>,
    write_timeout_ms: Option<u64>,
    answer_only: bool,
    apply: bool,
    allow_debug: bool,
}

impl Given {
    fn read(&mut self, flag: &mut Flag) -> Result<(), Error> {
        const HOUR_MS: u64 = 3_600_000;
        match flag.name {
            "frontend" => self.frontend = flag.choice(&Frontend::ALL, Frontend::word)?,
            "election-timeout" => self.election_timeout = Some(flag.time(100)?),
            "heartbeat" => self.heartbeat = Some(flag.time(10)?),
            "max-payload" => self.max_payload = Some(flag.number(1, 1 << 20)?),
            "snapshot-every" => self.snapshot_every = Some(flag.number(1, MANY)?),
            "keep" => self.keep = Some(flag.number(0, MANY)?),
            "log-mib" => self.log_mib = Some(flag.number(1, 1 << 20)?),
            "max-inflight" if !V09 => self.max_inflight = Some(flag.number(1, PIPELINE as u64)?),
            "batch-linger-ms" if !V09 => self.batch_linger_ms = flag.number(0, 100)?,
            "early-broadcast" if !V09 => self.early_broadcast = flag.boolean()?,
            "pre-vote" if !V09 => self.pre_vote = Some(flag.boolean()?),
            "group-commit" | "tuned-transport" if !V09 => {
                flag.boolean()?;
                eprintln!("--{} has no effect with {LIBRARY}", flag.name);
            }
            "group-commit" => self.group_commit = Some(flag.boolean()?),
            "tuned-transport" => self.tuned_transport = Some(flag.boolean()?),
            "write-timeout-ms" => self.write_timeout_ms = Some(flag.number(1, HOUR_MS)?),
            "answer-only" => self.answer_only = true,
            "apply" => self.apply = true,
            "allow-debug" => self.allow_debug = true,
            _ => return Err(flag.unknown()),
        }
        Ok(())
    }

    /// Fills in the defaults, which depend on the profile.
    fn complete(self, common: Common) -> Options {
        let library = openraft::Config::default();
        let stock = common.profile == Profile::Stock;
        let by_profile = |of_stock: u64, of_tuned: u64| if stock { of_stock } else { of_tuned };
        let election_ms = by_profile(library.election_timeout_min + library.election_timeout_max, 2000);
        let election_timeout = self.election_timeout.unwrap_or(Duration::from_millis(election_ms));
        let entries = match library.snapshot_policy {
            openraft::SnapshotPolicy::LogsSinceLast(entries) => entries,
            openraft::SnapshotPolicy::Never => MANY,
        };
        let tuned = if common.durable == Durable::Memory { 20_000 } else { 500_000 };
        Options {
            common,
            frontend: self.frontend,
            election_timeout,
            heartbeat: self.heartbeat.unwrap_or(match stock {
                true => Duration::from_millis(library.heartbeat_interval).min(election_timeout / 6),
                false => election_timeout / 10,
            }),
            max_payload: self.max_payload.unwrap_or(if V09 && !stock {
                16_384
            } else {
                library.max_payload_entries
            }),
            max_inflight: self.max_inflight.map_or(PIPELINE, |n| n as usize),
            batch_linger_ms: self.batch_linger_ms,
            early_broadcast: self.early_broadcast,
            pre_vote: self.pre_vote.unwrap_or(!V09 && !stock),
            snapshot_every: self.snapshot_every.unwrap_or(by_profile(entries, tuned)),
            keep: self.keep.unwrap_or(by_profile(library.max_in_snapshot_log_to_keep, 100_000)),
            log_bytes: (self.log_mib.unwrap_or(256) as usize) << 20,
            group_commit: self.group_commit.unwrap_or(V09 && !stock),
            tuned_transport: self.tuned_transport.unwrap_or(V09 && !stock),
            write_timeout: Duration::from_millis(self.write_timeout_ms.unwrap_or(2000)),
            answer_only: self.answer_only,
            apply: self.apply,
            allow_debug: self.allow_debug,
        }
    }
}

const MANY: u64 = 1 << 40;

#[derive(Debug, PartialEq)]
pub struct Options {
    pub frontend: Frontend,
    pub common: Common,
    pub election_timeout: Duration,
    pub heartbeat: Duration,
    pub max_payload: u64,
    pub max_inflight: usize,
    pub batch_linger_ms: u64,
    pub early_broadcast: bool,
    pub pre_vote: bool,
    pub snapshot_every: u64,
    pub keep: u64,
    pub log_bytes: usize,
    pub group_commit: bool,
    pub tuned_transport: bool,
    pub write_timeout: Duration,
    pub answer_only: bool,
    pub apply: bool,
    pub allow_debug: bool,
}

impl Deref for Options {
    type Target = Common;

    fn deref(&self) -> &Common {
        &self.common
    }
}

impl Options {
    /// The values in force by the names of the flags that can change a figure.
    pub fn settings(&self) -> BTreeMap<&'static str, String> {
        // Without "..", so that no new flag is forgotten.
        let Self {
            common,
            allow_debug: _,
            frontend,
            group_commit,
            tuned_transport,
            apply,
            election_timeout,
            heartbeat,
            max_payload,
            max_inflight,
            batch_linger_ms,
            early_broadcast,
            pre_vote,
            snapshot_every,
            keep,
            log_bytes,
            write_timeout,
            answer_only,
        } = self;
        let mut settings = common.settings();
        settings.extend([
            ("frontend", frontend.word().to_owned()),
            // Without it, the liveness check allows a returning node to cause an election.
            ("pre-vote", pre_vote.to_string()),
            ("election-timeout", format!("{election_timeout:?}")),
            ("heartbeat", format!("{heartbeat:?}")),
            ("max-payload", max_payload.to_string()),
            ("snapshot-every", snapshot_every.to_string()),
            ("keep", keep.to_string()),
            ("log-mib", (log_bytes >> 20).to_string()),
            ("write-timeout-ms", write_timeout.as_millis().to_string()),
            ("answer-only", answer_only.to_string()),
        ]);
        if V09 {
            settings.insert("group-commit", group_commit.to_string());
            settings.insert("tuned-transport", tuned_transport.to_string());
        } else {
            settings.insert("max-inflight", max_inflight.to_string());
            settings.insert("batch-linger-ms", batch_linger_ms.to_string());
            settings.insert("early-broadcast", early_broadcast.to_string());
        }
        settings.extend(answer_only.then(|| ("apply", apply.to_string())));
        settings
    }
}

/// Reads the arguments behind the program's name. The error is one line.
pub fn parse(args: impl IntoIterator<Item = std::ffi::OsString>) -> Result<Request<Options>, String> {
    let mut given = Given::default();
    cli::parse(args, (21001, 22001), |flag| given.read(flag))?
        .complete(|common| check(given.complete(common)))
}

fn check(options: Options) -> Result<Options, String> {
    let (common, peers) = (options.frontend == Frontend::Common, options.peers.len());
    if common && !options.answer_only && options.id > peers as u64 {
        return Err(format!("--frontend common requires --peers to list node {}", options.id));
    }
    if options.apply && !(common && options.answer_only) {
        return Err("--apply requires --answer-only and --frontend common".into());
    }
    if options.apply_us > 0 && !common {
        return Err("--apply-us requires --frontend common".into());
    }
    if options.port == options.raft_port && !options.answer_only {
        return Err("--port and --raft-port are the same".into());
    }
    if options.election_timeout < 6 * options.heartbeat {
        return Err("--heartbeat is more than a sixth of --election-timeout: leaders would step down".into());
    }
    if options.durable != Durable::Memory && options.answer_only {
        return Err("--answer-only keeps nothing: leave --durable out".into());
    }
    Ok(options)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_line(line: &str) -> Result<Request<Options>, String> {
        parse(line.split_whitespace().map(Into::into))
    }

    #[test]
    fn flags() {
        let Ok(Request::Run(options)) = parse_line(
            "--id 2 --addr h --port=5 --peers a:1,b:1 --durable written --data d --write-timeout-ms 70",
        ) else {
            panic!("these flags are right");
        };
        assert_eq!((options.id, options.addr.as_str(), options.port), (2, "h", 5));
        assert_eq!(options.peers, ["a:1", "b:1"]);
        assert_eq!(options.write_timeout, Duration::from_millis(70));
        assert_eq!((options.snapshot_every, options.heartbeat), (500_000, Duration::from_millis(200)));
        assert_eq!((options.durable, options.data.to_str()), (Durable::Written, Some("d")));
        assert_eq!(parse_line("--help"), Ok(Request::Help));
    }

    #[test]
    fn wrong_flags_are_one_line() {
        for (line, what) in [
            ("", "--id"),
            ("--id 1", "--addr"),
            ("--id 0 --addr h", "--id \"0\""),
            ("--id x --addr h", "--id \"x\""),
            ("--id 1 --addr h --port 65536", "65535"),
            ("--id 1 --addr h --port 7 --raft-port 7", "the same"),
            ("--id 1 --addr h --heartbeat 1s", "--election-timeout"),
            ("--id 1 --addr h --election-timeout 2", "as 2s"),
            ("--id 1 --addr h --election-timeout 99ms", "as 2s"),
            ("--id 1 --addr h --durable disk", "memory, written or synced"),
            ("--id 1 --addr h --durable synced", "--data"),
            ("--id 1 --addr h --data d", "--data"),
            ("--id 1 --addr h --answer-only --durable synced --data d", "--durable"),
            ("--id 1 --addr h --frontend grpc", "native or common"),
            ("--id 1 --addr h --profile fast", "tuned or stock"),
            ("--id 2 --addr h --frontend common --peers a:1", "to list node 2"),
            ("--id 1 --addr h --voters 2 --peers a:1", "only 1"),
            ("--id 1 --addr h --apply", "--answer-only"),
            ("--id 1 --addr h --apply-us 50", "--frontend common"),
            ("--id 1 --addr h --nonsense", "nonsense"),
            ("--id 1 --addr h more", "more"),
            ("--id", "--id"),
        ] {
            let why = parse_line(line).expect_err(line);
            assert!(why.contains(what) && !why.contains('\n'), "{line:?}: {why}");
        }
    }
}
