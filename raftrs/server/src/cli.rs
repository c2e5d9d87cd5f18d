//! The command line, and the library's configuration in each profile.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::time::Duration;

use gateway::cli::{self, Common, Error, Flag, Profile, Request};
use raft::ReadOnlyOption;

pub const HELP: &str = "\
raftrs-server: one node of a replicated key-value store on raft-rs and raft-engine

  raftrs-server --id N --addr HOST --peers A,B,C [flags]

  --id N                    the node's number, from 1
  --addr HOST               the node's own address, which it binds to and sends from
  --peers A,B,C             Raft addresses of all nodes, including spares
  --voters N                nodes 1 to N form the cluster; the others are spares (all)
  --port N                  the common front end, docs/frontend.md (8430)
  --raft-port N             Raft (8431)
  --frontend common         the only front end
  --durable WORD            memory, written (no fsync) or synced (memory)
  --data DIR                directory of the log and the snapshot, with written and synced
  --profile WORD            tuned, or stock for the library's defaults; the defaults below
                            are those of tuned (tuned)
  --election-timeout T      the shortest silence before an election, as 2s or 500ms (2s)
  --async-writes BOOL       continue while the log is written (true)
  --max-batch N             proposals per step of the library (4096)
  --max-size-per-msg N      bytes of entries per append, and at least one entry (1048576)
  --max-inflight N          appends in flight per follower (one per 25 us of round trip
                            and sync, from 256 to 8192)
  --rtt-us N, --sync-us N   the longest round trip and sync, for that default (0)
  --skip-bcast-commit BOOL  send a new commit index only with the next message (true)
  --pre-vote BOOL           poll the voters before an election (true)
  --check-quorum BOOL       a leader without a quorum steps down (true)
  --lease BOOL              serve lease reads instead of linearizable ones; they can be
                            stale, and require --check-quorum (false)
  --snapshot-every N        entries between snapshots; grows above 262144 keys (131072)
  --keep N                  entries kept for followers that lag (131072)
  --log-mib N               the limit of both in MiB of entries (128)
  --max-connections N       client connections (16384, or what the file limit allows)
  --workers N               threads for connections and the library (1)
  --apply-us N              CPU time per write; with --shared, at least 2 workers then run (0)
  --shared BOOL             other nodes run on this host: allow timers to be 1 ms late (false)
  --version, --help
";

/// The default window admits one append per this many microseconds of a commit.
const APPEND_SPACING_US: u64 = 25;
const MAX_INFLIGHT: u64 = 8192;

#[derive(Clone)]
pub struct Tuning {
    pub raft: raft::Config,
    pub election_timeout: Duration,
    pub async_writes: bool,
    pub max_batch: usize,
    pub snapshot_every: u64,
    pub keep: u64,
    pub log_bytes: usize,
}

pub struct Options {
    pub common: Common,
    pub tuning: Tuning,
}

impl Deref for Options {
    type Target = Common;

    fn deref(&self) -> &Common {
        &self.common
    }
}

impl Options {
    /// The unit of the library's clock. By default, its election timeout is 20 of them.
    pub fn tick(&self) -> Duration {
        self.tuning.election_timeout / raft::Config::default().election_tick as u32
    }

    pub fn heartbeat(&self) -> Duration {
        self.tick() * self.tuning.raft.heartbeat_tick as u32
    }

    /// The values in force, by the names of the flags that can change a figure.
    pub fn settings(&self) -> BTreeMap<&'static str, String> {
        let Tuning { raft, election_timeout, async_writes, max_batch, snapshot_every, keep, log_bytes } =
            &self.tuning;
        let mut settings = self.common.settings();
        settings.extend([
            ("frontend", "common".to_owned()),
            ("election-timeout", format!("{election_timeout:?}")),
            ("async-writes", async_writes.to_string()),
            ("max-batch", max_batch.to_string()),
            ("max-size-per-msg", raft.max_size_per_msg.to_string()),
            ("max-inflight", raft.max_inflight_msgs.to_string()),
            ("skip-bcast-commit", raft.skip_bcast_commit.to_string()),
            ("pre-vote", raft.pre_vote.to_string()),
            ("check-quorum", raft.check_quorum.to_string()),
            ("snapshot-every", snapshot_every.to_string()),
            ("keep", keep.to_string()),
            ("log-mib", (log_bytes >> 20).to_string()),
        ]);
        // Only when set, so that other runs stay comparable with records that lack it.
        settings.extend(self.tuning.lease().then(|| ("lease", true.to_string())));
        settings
    }
}

impl Tuning {
    /// `commit_us` is the time of a round trip and a sync.
    fn of(profile: Profile, commit_us: u64) -> Self {
        let library = raft::Config::default();
        let tuned = profile == Profile::Tuned;
        let raft = match profile {
            Profile::Stock => library,
            Profile::Tuned => raft::Config {
                // The first tick can come at once.
                election_tick: library.election_tick + 1,
                max_size_per_msg: 1 << 20,
                max_inflight_msgs: (commit_us / APPEND_SPACING_US).clamp(256, MAX_INFLIGHT) as usize,
                max_committed_size_per_ready: 16 << 20,
                check_quorum: true,
                pre_vote: true,
                skip_bcast_commit: true,
                ..library
            },
        };
        Self {
            raft,
            election_timeout: Duration::from_secs(2),
            async_writes: tuned,
            max_batch: if tuned { 4096 } else { 1 },
            snapshot_every: 1 << 17,
            keep: 1 << 17,
            log_bytes: 128 << 20,
        }
    }

    pub fn lease(&self) -> bool {
        self.raft.read_only_option == ReadOnlyOption::LeaseBased
    }

    fn read(&mut self, flag: &mut Flag, [rtt_us, sync_us]: &mut [u64; 2]) -> Result<(), Error> {
        match flag.name {
            "frontend" => flag.choice(&[()], |()| "common")?,
            "election-timeout" => self.election_timeout = flag.time(100)?,
            "async-writes" => self.async_writes = flag.boolean()?,
            "max-batch" => self.max_batch = flag.number(1, 1 << 16)? as usize,
            "max-size-per-msg" => self.raft.max_size_per_msg = flag.number(0, 4 << 20)?,
            "max-inflight" => self.raft.max_inflight_msgs = flag.number(1, MAX_INFLIGHT)? as usize,
            "rtt-us" => *rtt_us = flag.number(0, 1 << 40)?,
            "sync-us" => *sync_us = flag.number(0, 1 << 40)?,
            "skip-bcast-commit" => self.raft.skip_bcast_commit = flag.boolean()?,
            "pre-vote" => self.raft.pre_vote = flag.boolean()?,
            "check-quorum" => self.raft.check_quorum = flag.boolean()?,
            "lease" => {
                self.raft.read_only_option =
                    if flag.boolean()? { ReadOnlyOption::LeaseBased } else { ReadOnlyOption::Safe }
            }
            "snapshot-every" => self.snapshot_every = flag.number(1, 1 << 40)?,
            "keep" => self.keep = flag.number(0, 1 << 40)?,
            "log-mib" => self.log_bytes = (flag.number(1, 1 << 16)? as usize) << 20,
            _ => return Err(flag.unknown()),
        }
        Ok(())
    }
}

/// Reads the arguments after the program's name. The error is one line.
pub fn parse(args: impl IntoIterator<Item = std::ffi::OsString>) -> Result<Request<Options>, String> {
    let (args, mut times): (Vec<_>, _) = (args.into_iter().collect(), [0; 2]);
    let read = |tuning: &mut Tuning, times: &mut [u64; 2]| {
        cli::parse(args.clone(), (8430, 8431), |flag| tuning.read(flag, times))
    };
    // The first pass finds what the defaults depend on, and the second overrides them.
    read(&mut Tuning::of(Profile::Tuned, 0), &mut times)?.complete(|common| {
        let mut tuning = Tuning::of(common.profile, times.iter().sum());
        read(&mut tuning, &mut times)?;
        tuning.raft.id = common.id;
        if common.id > common.peers.len() as u64 {
            return Err(format!("--peers must list node {}", common.id));
        }
        let valid =
            |peer: &&String| peer.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        if let Some(peer) = common.peers.iter().find(|peer| !valid(peer)) {
            return Err(format!("--peers: {peer:?} is not HOST:PORT"));
        }
        if common.port == common.raft_port {
            return Err("--port and --raft-port are the same".into());
        }
        if tuning.lease() && !tuning.raft.check_quorum {
            return Err("--lease requires --check-quorum true".into());
        }
        Ok(Options { common, tuning })
    })
}

#[cfg(test)]
pub mod tests {
    use super::*;

    fn parse_flags(flags: &str) -> Result<Request<Options>, String> {
        parse(format!("--id 1 --addr h --peers a:1,b:1,c:1 {flags}").split_whitespace().map(Into::into))
    }

    /// The options of node 1 of three, with these flags.
    pub fn options(flags: &str) -> Options {
        let Request::Run(options) = parse_flags(flags).unwrap() else { panic!("{flags}") };
        options
    }

    #[test]
    fn the_window_follows_the_conditions_unless_it_is_given_or_stock() {
        for (flags, window) in [
            ("", 256),
            ("--rtt-us 20000 --sync-us 2000", 880),
            ("--rtt-us 9000000", 8192),
            ("--max-inflight 4 --rtt-us 20000", 4),
            ("--rtt-us 20000 --profile stock", 256),
            ("--max-inflight 4 --profile stock", 4),
        ] {
            assert_eq!(options(flags).tuning.raft.max_inflight_msgs, window, "{flags}");
        }
    }

    #[test]
    fn wrong_flags_are_one_line() {
        for (flags, what) in [
            ("--id 4", "list node 4"),
            ("--peers a", "HOST:PORT"),
            ("--frontend native", "expected common"),
            ("--port 8431", "the same"),
            ("--lease true --profile stock", "requires --check-quorum"),
            ("--nonsense", "nonsense"),
        ] {
            let why = parse_flags(flags).err().expect(flags);
            assert!(why.contains(what) && !why.contains('\n'), "{flags}: {why}");
        }
    }
}
