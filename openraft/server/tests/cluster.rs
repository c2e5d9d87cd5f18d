//! Real nodes, as processes: what becomes of a cluster when they fail.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const SERVER: &str = env!("CARGO_BIN_EXE_openraft-server");
const V09: bool = cfg!(feature = "v09");

/// One cluster at a time: a busy machine holds elections.
static TURN: Mutex<()> = Mutex::new(());

struct Node {
    process: Child,
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

struct Cluster {
    net: String,
    dir: PathBuf,
    flags: Vec<String>,
    durable: &'static str,
    nodes: Vec<Option<Node>>,
    _turn: MutexGuard<'static, ()>,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.nodes.clear();
        let _ = std::fs::remove_dir_all(&self.dir);
    }
}

impl Cluster {
    fn new(durable: &'static str, flags: &str) -> Self {
        let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        let process = std::process::id();
        let dir = std::env::temp_dir().join(format!("openraft-cluster-{process}"));
        std::fs::create_dir(&dir).unwrap();
        // A part of 127/8 for each process.
        let net = format!("127.{}.{}", 100 + process % 100, process / 100 % 250);
        let flags = flags.split_whitespace().map(str::to_owned).collect();
        let mut cluster = Self { net, dir, flags, durable, nodes: vec![None, None, None], _turn: turn };
        for id in 1..=3 {
            cluster.start(id);
        }
        cluster
    }

    fn addr(&self, id: usize) -> String {
        format!("{}.{id}:21001", self.net)
    }

    /// Starts a node and returns when it is ready.
    fn start(&mut self, id: usize) {
        self.start_by(id, Command::new(SERVER));
    }

    fn start_by(&mut self, id: usize, mut command: Command) {
        let peers = (1..=3).map(|id| format!("{}.{id}:22001", self.net)).collect::<Vec<_>>().join(",");
        command
            .args(["--allow-debug", "--id", &id.to_string(), "--addr", &format!("{}.{id}", self.net)])
            .args(["--peers", &peers, "--election-timeout", "2s"])
            .args(["--write-timeout-ms", "30000"])
            .args(&self.flags)
            .stdout(Stdio::piped());
        if self.durable != "memory" {
            command.args(["--durable", self.durable, "--data"]).arg(self.dir.join(format!("node{id}")));
        }
        let mut node = Node { process: command.spawn().unwrap() };
        let mut line = String::new();
        BufReader::new(node.process.stdout.take().unwrap()).read_line(&mut line).unwrap();
        assert_eq!(line.trim(), format!("openraft node {id} ready on {}", self.addr(id)));
        self.nodes[id - 1] = Some(node);
    }

    fn kill(&mut self, id: usize) {
        self.nodes[id - 1] = None;
    }

    fn signal(&self, id: usize, signal: &str) {
        let pid = self.nodes[id - 1].as_ref().unwrap().process.id();
        assert!(Command::new("kill").args([signal, &pid.to_string()]).status().unwrap().success());
    }

    fn call(&self, id: usize, method: &str, path: &str, body: &str) -> String {
        self.try_call(id, method, path, body).unwrap_or_else(|e| panic!("node {id}: {method} {path}: {e}"))
    }

    fn try_call(&self, id: usize, method: &str, path: &str, body: &str) -> std::io::Result<String> {
        exchange(&self.addr(id), method, path, body)
    }

    fn write(&self, id: usize, key: &str, value: &str) -> String {
        self.call(id, "POST", "/write", &format!(r#"{{"Set":{{"key":"{key}","value":"{value}"}}}}"#))
    }

    fn status(&self, id: usize) -> serde_json::Value {
        let body = self.try_call(id, "GET", "/status", "").unwrap_or_default();
        serde_json::from_str(&body).unwrap_or_default()
    }

    /// Where the node's log ends, in memory.
    fn last_index(&self, id: usize) -> u64 {
        let metrics = self.call(id, "GET", "/metrics", "");
        serde_json::from_str::<serde_json::Value>(&metrics).unwrap()["Ok"]["last_log_index"].as_u64().unwrap()
    }

    /// Writes to node 1 while these nodes' disks stall. Returns when the write is in the
    /// memory of `has`, has had time to go on from there, and was not applied.
    fn write_stalled(&self, stalled: &[usize], has: &[usize]) {
        let file = |id| self.dir.join(format!("node{id}/stalled"));
        stalled.iter().for_each(|&id| std::fs::write(file(id), "").unwrap());
        let (before, count) = (self.last_index(1), self.status(1)["count"].clone());
        std::thread::scope(|threads| {
            let write = threads.spawn(|| self.write(1, "k", "v"));
            eventually("the write is there", || has.iter().all(|&id| self.last_index(id) > before));
            std::thread::sleep(Duration::from_millis(500));
            for id in (1..=3).filter(|id| !has.contains(id)) {
                assert!(self.status(id)["applied"] == 0 || self.last_index(id) == before, "node {id} has it");
            }
            assert!(!write.is_finished() && self.status(1)["count"] == count);
            stalled.iter().for_each(|&id| std::fs::remove_file(file(id)).unwrap());
            assert!(write.join().unwrap().starts_with(r#"{"Ok":"#));
        });
    }

    fn leader(&self) -> usize {
        let mut leader = 0;
        eventually("a node leads", || {
            leader = (1..=3)
                .find(|&id| self.nodes[id - 1].is_some() && self.status(id)["leads"] == true)
                .unwrap_or(0);
            leader != 0
        });
        leader
    }

    /// Makes a cluster of nodes 1 to 3, led by 1.
    fn form(&self) {
        assert_eq!(self.call(1, "POST", "/init", &format!(r#"[[1,"{}"]]"#, self.addr(1))), r#"{"Ok":null}"#);
        assert_eq!(self.leader(), 1);
        self.join(1, 2);
        self.join(1, 3);
        self.all_agree();
    }

    /// Has the leader add a node and make all three voters.
    fn join(&self, leader: usize, id: usize) {
        let added = self.call(leader, "POST", "/add-learner", &format!(r#"[{id},"{}"]"#, self.addr(id)));
        assert!(added.starts_with(r#"{"Ok":"#), "{added}");
        let voters = match added.contains(r#""3":"#) {
            true => "[1,2,3]",
            false => "[1,2]",
        };
        let changed = self.call(leader, "POST", "/change-membership", voters);
        assert!(changed.starts_with(r#"{"Ok":"#), "{changed}");
    }

    fn all_agree(&self) {
        eventually("all nodes agree", || {
            let states: Vec<_> = (1..=3)
                .map(|id| {
                    let status = self.status(id);
                    (
                        status["leader"].clone(),
                        status["applied"].clone(),
                        status["count"].clone(),
                        status["digest"].clone(),
                    )
                })
                .collect();
            states[0].0.is_u64() && states[0].0 != 0 && states.iter().all(|state| *state == states[0])
        });
    }
}

/// Asks, and returns the answer's body, whatever the status.
fn exchange(addr: &str, method: &str, path: &str, body: &str) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(addr)?;
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    let length = body.len();
    write!(
        stream,
        "{method} {path} HTTP/1.1\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}"
    )?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    let (_, body) = answer.split_once("\r\n\r\n").ok_or(std::io::ErrorKind::UnexpectedEof)?;
    Ok(body.to_owned())
}

fn eventually(what: &str, mut holds: impl FnMut() -> bool) {
    let start = Instant::now();
    while !holds() {
        assert!(start.elapsed() < Duration::from_secs(60), "not within a minute: {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn a_cluster_serves_and_refuses_what_it_cannot() {
    let cluster = Cluster::new("memory", "");
    let alone = cluster.write(1, "k", "v");
    assert!(alone.contains(r#"{"ForwardToLeader":{"leader_id":null,"leader_node":null"#), "{alone}");
    cluster.form();

    let written = cluster.write(1, "k", "v \\\" \\n");
    assert!(
        written.starts_with(r#"{"Ok":{"log_id":{"leader_id":{"term":1,"node_id":1},"index":"#),
        "{written}"
    );
    assert!(written.ends_with(r#""data":{"value":"v \" \n"},"membership":null}}"#), "{written}");
    assert_eq!(cluster.call(1, "POST", "/read", r#""k""#), r#"{"Ok":"v \" \n"}"#);
    assert_eq!(cluster.call(1, "POST", "/consistent_read", r#""k""#), r#"{"Ok":"v \" \n"}"#);
    for path in ["/read", "/consistent_read"] {
        assert_eq!(cluster.call(1, "POST", path, r#""no such key""#), r#"{"Ok":null}"#);
    }
    let reason = if V09 { "" } else { r#","reason":"NotLeader""# };
    let leader = format!(r#"{{"leader_id":1,"leader_node":{{"addr":"{}"}}{reason}}}"#, cluster.addr(1));
    for (path, body) in [
        ("/write", r#"{"Set":{"key":"k","value":"v"}}"#),
        ("/consistent_read", r#""k""#),
        ("/add-learner", r#"[3,"h:1"]"#),
        ("/change-membership", "[1,2,3]"),
    ] {
        let answer = cluster.call(2, "POST", path, body);
        assert_eq!(answer, format!(r#"{{"Err":{{"APIError":{{"ForwardToLeader":{leader}}}}}}}"#), "{path}");
    }

    // A second time changes nothing.
    let applied = cluster.status(1)["applied"].clone();
    for id in 1..=3 {
        cluster.join(1, id);
    }
    assert_eq!(cluster.status(1)["applied"], applied);
    let again = cluster.call(1, "POST", "/init", "[]");
    assert!(again.contains("NotAllowed"), "{again}");

    for (method, path, body, says) in [
        ("POST", "/write", "{", "the body is not"),
        ("POST", "/write", r#"{"Get":{"key":"k"}}"#, "unknown variant"),
        ("POST", "/write", "\u{fffd}", "the body is not"),
        ("POST", "/nowhere", "", "no route /nowhere"),
        ("GET", "/write", "", "takes POST, not GET"),
        ("POST", "/consistent_read", "[]", "the body is not a key"),
        ("POST", "/values", r#""k""#, "the body is not a list of keys"),
        ("POST", "/writes", "[1]", "the body is not the first and the last number"),
        ("POST", "/add-learner", r#"[4,"nowhere"]"#, "is not an address"),
        ("POST", "/add-learner", r#"[4,"127.0.0.1:1"]"#, "no node answers on Raft port 127.0.0.1:1001"),
        ("POST", "/change-membership", "[1,2,9]", "LearnerNotFound"),
    ] {
        let answer = cluster.call(1, method, path, body);
        assert!(
            answer.starts_with(r#"{"Err":"#) && answer.contains(says),
            "{method} {path} {body}: {answer}"
        );
    }
    let wrong = cluster.call(1, "POST", "/add-learner", &format!(r#"[4,"{}"]"#, cluster.addr(2)));
    assert!(wrong.contains("node 2 answers at"), "{wrong}");
    assert_eq!(cluster.call(1, "POST", "/read", r#""k""#), r#"{"Ok":"v \" \n"}"#);
}

/// Strangers who say nothing to the Raft ports, many times more than these have
/// places for.
#[test]
fn idle_connections_keep_no_peer_out() {
    let cluster = Cluster::new("memory", "");
    let _idle: Vec<_> = (0..3000)
        .map(|n| TcpStream::connect(format!("{}.{}:22001", cluster.net, 1 + n % 3)).unwrap())
        .collect();
    cluster.form();
    assert!(cluster.write(1, "k", "v").starts_with(r#"{"Ok":"#));
}

#[test]
fn a_node_that_lost_its_log_comes_back_only_as_a_new_one() {
    let mut cluster = Cluster::new("memory", "");
    cluster.form();
    for n in 0..50 {
        assert!(cluster.write(1, &n.to_string(), "before").starts_with(r#"{"Ok":"#));
    }
    // The leader goes, and is back with nothing.
    cluster.kill(1);
    let leader = cluster.leader();
    assert_ne!(leader, 1);
    assert!(cluster.write(leader, "k", "while away").starts_with(r#"{"Ok":"#));
    cluster.start(1);
    let second = cluster.call(1, "POST", "/init", "[]");
    assert!(second.contains("a cluster exists"), "{second}");
    // Nobody has told it anything, and it has told nobody.
    let status = cluster.status(1);
    assert_eq!((&status["applied"], &status["term"], &status["leader"]), (&0.into(), &0.into(), &0.into()));
    cluster.join(leader, 1);
    cluster.all_agree();
    assert_eq!(cluster.status(1)["count"], 51);

    // A follower, the same.
    let follower = (1..=3).find(|&id| id != leader).unwrap();
    cluster.kill(follower);
    cluster.start(follower);
    assert!(cluster.write(leader, "k", "v").starts_with(r#"{"Ok":"#));
    cluster.join(leader, follower);
    cluster.all_agree();
    // A vote of all counts again.
    let other = (1..=3).find(|&id| id != leader && id != follower).unwrap();
    cluster.kill(other);
    assert!(cluster.write(leader, "k", "w").starts_with(r#"{"Ok":"#));
}

/// Reads from many at once share confirmations, and none is older than its question.
#[test]
fn a_consistent_read_sees_what_was_written_before() {
    let cluster = Cluster::new("memory", "");
    cluster.form();
    std::thread::scope(|threads| {
        for key in 0..8 {
            let cluster = &cluster;
            threads.spawn(move || {
                for n in 0..50 {
                    let (key, value) = (format!("key {key}"), n.to_string());
                    assert!(cluster.write(1, &key, &value).starts_with(r#"{"Ok":"#));
                    let read = cluster.call(1, "POST", "/consistent_read", &format!("{key:?}"));
                    assert_eq!(read, format!(r#"{{"Ok":"{value}"}}"#));
                }
            });
        }
    });
}

#[test]
fn a_node_says_what_it_holds_and_what_it_has_applied() {
    let cluster = Cluster::new("memory", "");
    cluster.form();
    let large = "x".repeat(200 << 10);
    for (key, value) in [("raftrig/1", "0000000000000041"), ("raftrig/1", "0000000000000041"), ("2", &large)]
    {
        assert!(cluster.write(1, key, value).starts_with(r#"{"Ok":"#));
    }
    cluster.all_agree();
    let applied = &cluster.status(3)["applied"];
    for id in 1..=3 {
        let values = cluster.call(id, "POST", "/values", r#"["raftrig/1","none"]"#);
        let want = format!(r#"{{"Ok":{{"applied":{applied},"values":["0000000000000041",null]}}}}"#);
        assert_eq!(values, want);
        // An answer has a bound, whatever it is asked for.
        let values = cluster.call(id, "POST", "/values", r#"["2","2","2","2"]"#);
        assert!(values.len() > 2 * large.len() && values.len() < 3 * large.len());
        let writes = cluster.call(id, "POST", "/writes", "[1,100]");
        let bits = format!("{:016x}{}2{}", 0, "0", "0".repeat(16382 - 16));
        assert_eq!(writes, format!(r#"{{"Ok":{{"twice":1,"floor":0,"next":0,"writes":"0000{bits}"}}}}"#));
        assert!(cluster.call(id, "POST", "/writes", "[65536,99999]").ends_with(r#""writes":""}}"#));
    }
}

#[test]
fn a_node_that_lags_behind_the_log_gets_a_snapshot() {
    let cluster = Cluster::new("memory", "--snapshot-every 50 --keep 0 --max-payload 10");
    cluster.form();
    cluster.signal(3, "-STOP");
    for n in 0..2000 {
        let answer = cluster.write(1, &format!("raftrig/{n}"), &format!("{n:016x}"));
        assert!(answer.starts_with(r#"{"Ok":"#));
    }
    eventually("the log is purged", || {
        let metrics: serde_json::Value =
            serde_json::from_str(&cluster.call(1, "GET", "/metrics", "")).unwrap();
        metrics["Ok"]["purged"]["index"].as_u64().is_some_and(|index| index > 1000)
    });
    cluster.signal(3, "-CONT");
    cluster.all_agree();
    assert_eq!(cluster.status(3)["count"], 2000);
    eventually("node 3 counts the snapshot", || cluster.status(3)["SnapshotsInstalled"].as_u64() > Some(0));
    assert_eq!(cluster.status(1)["SnapshotsInstalled"], 0);
    let writes = |id| cluster.call(id, "POST", "/writes", "[0,2000]");
    assert!(writes(3) == writes(1) && writes(3).contains(&"f".repeat(2000 / 4)));
}

#[test]
fn a_leader_without_followers_answers_with_an_error() {
    let cluster = Cluster::new("memory", "--write-timeout-ms 500");
    cluster.form();
    cluster.signal(2, "-STOP");
    cluster.signal(3, "-STOP");
    assert_eq!(cluster.write(1, "k", "v"), r#"{"Err":{"Unknown":"no quorum within 0.5 s"}}"#);
    eventually("the leader notices", || cluster.status(1)["leads"] == false);
    let read = cluster.call(1, "POST", "/consistent_read", r#""k""#);
    let why = if V09 { r#"{"Err":{"APIError":{"QuorumNotEnough":"# } else { r#"{"Err":"no quorum"# };
    assert!(read.starts_with(why), "{read}");
    let refused = cluster.write(1, "k", "w");
    assert!(refused.starts_with(r#"{"Err":{"NoQuorum":"#), "{refused}");
    cluster.signal(2, "-CONT");
    cluster.signal(3, "-CONT");
    eventually("writes go on", || cluster.write(cluster.leader(), "k", "x").starts_with(r#"{"Ok":"#));
    cluster.all_agree();
    // The write of unknown fate was applied, the refused one was not.
    assert_eq!(cluster.call(1, "POST", "/read", r#""k""#), r#"{"Ok":"x"}"#);
}

#[test]
fn an_acknowledged_write_outlives_the_death_of_all_nodes() {
    let mut cluster = Cluster::new("written", "--snapshot-every 100 --keep 20");
    cluster.form();
    let mut acknowledged = 0;
    for round in 0..3 {
        let leader = cluster.leader();
        for n in 0..150 {
            let answer = cluster.write(leader, &format!("{round}-{n}"), "value");
            assert!(answer.starts_with(r#"{"Ok":"#), "{answer}");
            acknowledged += 1;
        }
        for id in 1..=3 {
            cluster.kill(id);
        }
        for id in 1..=3 {
            cluster.start(id);
        }
        // What was applied is known again as soon as a leader has committed it.
        eventually("all is there", || (1..=3).all(|id| cluster.status(id)["count"] == acknowledged));
        cluster.all_agree();
    }
    // A node that lost its folder is a new one.
    cluster.kill(3);
    std::fs::remove_dir_all(cluster.dir.join("node3")).unwrap();
    cluster.start(3);
    let leader = cluster.leader();
    cluster.join(leader, 3);
    cluster.all_agree();
    assert_eq!(cluster.status(3)["count"], acknowledged);
}

#[test]
fn nobody_counts_on_what_is_not_synced() {
    let cluster = Cluster::new("synced", "");
    assert_eq!(cluster.call(1, "POST", "/init", "[]"), r#"{"Ok":null}"#);
    cluster.leader();
    cluster.write_stalled(&[1], &[1]); // the only voter
    cluster.join(1, 2);
    cluster.join(1, 3);
    cluster.all_agree();
    // 0.10 replicates while the leader syncs.
    if V09 {
        cluster.write_stalled(&[1], &[1]);
    } else {
        cluster.write_stalled(&[1, 2], &[1, 2, 3]);
    }
    cluster.all_agree();
    cluster.write_stalled(&[2, 3], &[1, 2, 3]);
    cluster.all_agree();
}

#[test]
fn a_node_whose_log_fails_ends() {
    let mut cluster = Cluster::new("written", "");
    cluster.form();
    cluster.kill(3);
    let mut limited = Command::new("sh");
    limited.args(["-c", r#"trap "" XFSZ; ulimit -f 64; exec "$0" "$@""#, SERVER]);
    cluster.start_by(3, limited);
    let value = "v".repeat(10_000);
    eventually("the log of node 3 is full", || {
        assert!(cluster.write(1, "k", &value).starts_with(r#"{"Ok":"#));
        let ended = cluster.nodes[2].as_mut().unwrap().process.try_wait().unwrap();
        ended.inspect(|status| assert_eq!(status.code(), Some(1))).is_some()
    });
    cluster.start(3);
    cluster.all_agree();
}

#[test]
fn a_write_that_is_cut_from_the_log_is_of_unknown_fate() {
    let mut cluster = Cluster::new("synced", "");
    cluster.form();
    cluster.kill(2);
    cluster.kill(3);
    let before = cluster.last_index(1);
    let addr = cluster.addr(1);
    let write = std::thread::spawn(move || {
        let body = r#"{"Set":{"key":"k","value":"lost"}}"#;
        exchange(&addr, "POST", "/write", body)
    });
    eventually("the write is in the log", || cluster.last_index(1) > before);
    cluster.signal(1, "-STOP");
    cluster.start(2);
    cluster.start(3);
    let mut leader = 0;
    eventually("another node leads", || {
        leader = [2, 3].into_iter().find(|&id| cluster.status(id)["leads"] == true).unwrap_or(0);
        leader != 0
    });
    assert!(cluster.write(leader, "k", "kept").starts_with(r#"{"Ok":"#));
    cluster.signal(1, "-CONT");
    let answer = write.join().unwrap().unwrap();
    assert_eq!(answer, r#"{"Err":{"Unknown":"the node stepped down with the write in its log"}}"#);
    // One that it has not taken is to be sent on.
    assert!(cluster.write(1, "k", "w").contains("ForwardToLeader"));
    cluster.all_agree();
    assert_eq!(cluster.call(leader, "POST", "/read", r#""k""#), r#"{"Ok":"kept"}"#);
}

#[test]
#[cfg(not(feature = "v09"))]
fn appends_are_streamed_up_to_the_window() {
    // No link times out.
    let cluster = Cluster::new("synced", "--max-inflight 8 --election-timeout 1m");
    cluster.form();
    let stalled = [1, 2, 3].map(|id| cluster.dir.join(format!("node{id}/stalled")));
    stalled.iter().for_each(|file| std::fs::write(file, "").unwrap());
    let before = cluster.last_index(1);
    std::thread::scope(|threads| {
        for n in 1..=12 {
            threads.spawn(|| assert!(cluster.write(1, "k", "v").starts_with(r#"{"Ok":"#)));
            eventually("the leader has the write", || cluster.last_index(1) == before + n);
            eventually("a follower has the window", || cluster.last_index(2) == before + n.min(8));
        }
        assert_eq!(cluster.status(1)["count"], 0);
        // The followers are a quorum without the leader's disk.
        stalled[1..].iter().for_each(|file| std::fs::remove_file(file).unwrap());
    });
}

#[test]
#[cfg(not(feature = "v09"))]
fn a_lease_serves_reads_without_followers_and_ends_with_a_transfer() {
    // The lease lasts 40 s, so only a transfer changes the leader.
    let cluster = Cluster::new("memory", "--election-timeout 1m");
    cluster.form();
    assert!(cluster.write(1, "k", "v").starts_with(r#"{"Ok":"#));
    let read = |id| cluster.call(id, "POST", "/lease_read", r#""k""#);
    (2..=3).for_each(|id| cluster.signal(id, "-STOP"));
    assert_eq!(read(1), r#"{"Ok":"v"}"#);
    (2..=3).for_each(|id| cluster.signal(id, "-CONT"));

    let transfer = |id, to| cluster.call(id, "POST", "/transfer-leader", to);
    assert!(transfer(1, "9").contains("not a voter") && transfer(2, "3").contains("not the leader"));
    assert_eq!(transfer(1, "2"), r#"{"Ok":null}"#);
    assert!(cluster.write(2, "k", "w").starts_with(r#"{"Ok":"#));
    assert!(read(1).contains("ForwardToLeader"));
    assert_eq!(read(2), r#"{"Ok":"w"}"#);
}

#[test]
#[cfg(not(feature = "v09"))]
fn an_isolated_node_raises_its_term_only_without_pre_vote() {
    let mut cluster = Cluster::new("written", "");
    cluster.form();
    (2..=3).for_each(|id| cluster.kill(id));
    let term = cluster.status(1)["term"].as_u64();
    cluster.kill(1);
    cluster.flags.push("--election-timeout=100ms".into());
    cluster.start(1);
    std::thread::sleep(Duration::from_millis(500));
    assert_eq!(cluster.status(1)["term"].as_u64(), term);
    cluster.kill(1);
    cluster.flags.push("--pre-vote=false".into());
    cluster.start(1);
    eventually("the term rises", || cluster.status(1)["term"].as_u64() > term);
}

/// Forwards connections with a round trip of `RTT`, which also passes for the handshake.
struct Distance {
    open: Arc<Mutex<Vec<TcpStream>>>,
    /// This many of the first connections forward nothing, as if TCP were backing off after a partition.
    stuck: Arc<AtomicUsize>,
}

impl Distance {
    /// An append takes 100 ms of its 200 ms timeout, and 300 ms with a new connection.
    const RTT: Duration = Duration::from_millis(100);

    fn new(from: &str, to: String) -> Self {
        let (listener, open) = (TcpListener::bind(from).unwrap(), Arc::new(Mutex::new(Vec::new())));
        let distance = Self { open: open.clone(), stuck: Arc::default() };
        let stuck = distance.stuck.clone();
        std::thread::spawn(move || {
            for (number, near) in listener.incoming().flatten().enumerate() {
                let Ok(far) = TcpStream::connect(&to) else { return };
                let clone = |stream: &TcpStream| stream.try_clone().unwrap();
                open.lock().unwrap().push(clone(&near));
                let stuck = stuck.clone();
                Self::forward(clone(&near), clone(&far), Self::RTT, move || {
                    number < stuck.load(Ordering::Relaxed)
                });
                Self::forward(far, near, Duration::ZERO, || false);
            }
        });
        distance
    }

    fn forward(
        mut from: TcpStream,
        mut to: TcpStream,
        handshake: Duration,
        stuck: impl Fn() -> bool + Send + 'static,
    ) {
        std::thread::spawn(move || {
            std::thread::sleep(handshake);
            let mut buffer = [0; 16 << 10];
            while let Ok(n @ 1..) = from.read(&mut buffer) {
                std::thread::sleep(Self::RTT / 2);
                if !stuck() && to.write_all(&buffer[..n]).is_err() {
                    break;
                }
            }
            let _ = to.shutdown(Shutdown::Both);
        });
    }

    fn disconnect(&self) {
        for stream in self.open.lock().unwrap().drain(..) {
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

/// Makes a cluster of nodes 1 and 2, in which the leader reaches node 2 through a `Distance`.
fn distant_pair(flags: &str) -> (Cluster, Distance) {
    let cluster = Cluster::new("memory", flags);
    // The listener lasts as long as this process, so each needs its own address.
    let proxy = format!("{}.{}", cluster.net, 10 + flags.len());
    let distance = Distance::new(&format!("{proxy}:22001"), format!("{}.2:22001", cluster.net));
    assert_eq!(cluster.call(1, "POST", "/init", "[]"), r#"{"Ok":null}"#);
    cluster.leader();
    for (path, body) in
        [("/add-learner", &*format!(r#"[2,"{proxy}:21001"]"#)), ("/change-membership", "[1,2]")]
    {
        let answer = cluster.call(1, "POST", path, body);
        assert!(answer.starts_with(r#"{"Ok":"#), "{answer}");
    }
    (cluster, distance)
}

/// Without 0.9's tuned transport, whose use of late answers would hide a slow connect.
#[test]
fn replication_reconnects_when_connecting_takes_longer_than_an_append_may() {
    let (cluster, distance) =
        distant_pair("--tuned-transport false --election-timeout 30s --heartbeat 200ms");
    distance.disconnect();
    let answer = cluster.write(1, "k", "v");
    assert!(answer.starts_with(r#"{"Ok":"#), "{answer}");
    eventually("a read is confirmed", || {
        cluster.call(1, "POST", "/consistent_read", r#""k""#) == r#"{"Ok":"v"}"#
    });
}

/// The old connections would time out only after the read has. Every heartbeat outlasts its soft_ttl of 15 ms.
#[test]
#[cfg(not(feature = "v09"))]
fn heartbeats_leave_a_stuck_connection_but_not_a_slow_one() {
    let (cluster, distance) = distant_pair("--election-timeout 1m --heartbeat 20ms");
    let read = || cluster.call(1, "POST", "/consistent_read", r#""k""#);
    let connections = || distance.open.lock().unwrap().len();
    eventually("heartbeats keep their connection", || {
        let before = connections();
        (0..5).all(|_| read() == r#"{"Ok":null}"#) && connections() == before
    });
    distance.stuck.store(connections(), Ordering::Relaxed);
    assert_eq!(read(), r#"{"Ok":null}"#);
}

/// The proxy forwards 16 KiB per 50 ms, so this append takes twice its timeout.
#[test]
fn an_append_that_outlasts_its_timeout_commits() {
    let (cluster, _distance) = distant_pair("--election-timeout 30s --heartbeat 200ms");
    let answer = cluster.write(1, "k", &"v".repeat(128 << 10));
    assert!(answer.starts_with(r#"{"Ok":"#), "{answer}");
}

/// The learner answers every append, but would need 75 s for all of them.
#[test]
#[cfg(not(feature = "v09"))]
fn a_slow_follower_does_not_keep_the_log_from_being_purged() {
    let cluster =
        Cluster::new("memory", "--log-mib 1 --max-payload 1 --max-inflight 1 --election-timeout 1m");
    let proxy = format!("{}.9", cluster.net);
    let _distance = Distance::new(&format!("{proxy}:22001"), format!("{}.2:22001", cluster.net));
    cluster.call(1, "POST", "/init", "[]");
    cluster.call(cluster.leader(), "POST", "/add-learner", &format!(r#"[2,"{proxy}:21001"]"#));
    for _ in 0..750 {
        assert!(cluster.write(1, "k", &"v".repeat(4000)).starts_with(r#"{"Ok":"#));
    }
    eventually("the learner gets a snapshot", || cluster.status(2)["SnapshotsInstalled"].as_u64() > Some(0));
}
