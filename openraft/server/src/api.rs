//! The API: JSON in the shapes of openraft's own example server.

// POST /write              {"Set":{"key":"k","value":"v"}}; ../../doc.go explains the answers
// POST /consistent_read    "k"; answers {"Ok":"v"}, or null for a missing key
// POST /lease_read         the same, trusting the leader's lease; status 501 with 0.9
// POST /read               the same, without a confirmation of leadership
// POST /values             ["k","l"]; answers with local values, up to 256 KiB plus one
// POST /writes             [1,9]; answers with the applied write numbers in that range
// POST /init               [[1,"h:21001"]], or [] for this node; refused if a peer has a cluster
// POST /add-learner        [2,"h:21001"]; answers with the log entry
// POST /change-membership  [1,2,3]; answers with the log entry
// POST /change-member      ["join",4], or "promote" or "remove"; answers {"Ok":null} when committed
// POST /transfer-leader    2; answers {"Ok":null} when that node leads; status 501 with 0.9
// GET  /metrics, /status   openraft's metrics, and the rig's status
//
// Membership calls are idempotent, and forming a cluster requires all initial voters. The Raft
// port must have the same offset on every node. A value starts with its write number in 16
// hexadecimal digits. The limits are 8 KiB of headers, 1 MiB of body, 10 s per request, two idle
// minutes and 16384 connections.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};

use gateway::identity::Identity;
use gateway::status::Status;
use serde::{Deserialize, Serialize};

use crate::front::Failure;
use crate::http::{Alarm, Handler, Request, put_error, put_string};
use crate::members::{RaftResult, Refusal};
use crate::node::{Node, VERSION};
use crate::reads::{put_values, put_writes};
use crate::release::{self, WatchReceiver};
use crate::types::{Error, LeaderId, LogId};
use crate::write::Write;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
enum Command<'a> {
    Set {
        #[serde(borrow)]
        key: Cow<'a, str>,
        #[serde(borrow)]
        value: Cow<'a, str>,
    },
}

/// The routes and their methods.
enum Route {
    Write,
    ConsistentRead,
    LeaseRead,
    Read,
    Values,
    Writes,
    Init,
    AddLearner,
    ChangeMembership,
    ChangeMember,
    TransferLeader,
    Metrics,
    Status,
}

fn route(request: &Request) -> Result<Route, Refusal> {
    let (method, route) = match request.path {
        "/write" => ("POST", Route::Write),
        "/consistent_read" => ("POST", Route::ConsistentRead),
        "/lease_read" => ("POST", Route::LeaseRead),
        "/read" => ("POST", Route::Read),
        "/values" => ("POST", Route::Values),
        "/writes" => ("POST", Route::Writes),
        "/init" => ("POST", Route::Init),
        "/add-learner" => ("POST", Route::AddLearner),
        "/change-membership" => ("POST", Route::ChangeMembership),
        "/change-member" => ("POST", Route::ChangeMember),
        "/transfer-leader" => ("POST", Route::TransferLeader),
        "/metrics" => ("GET", Route::Metrics),
        "/status" => ("GET", Route::Status),
        path => {
            let routes = "/write /consistent_read /lease_read /read /values /writes /init /add-learner \
                          /change-membership /change-member /transfer-leader /metrics /status";
            return Err(Refusal(404, format!("no route {path}; there are {routes}")));
        }
    };
    if request.method != method {
        return Err(Refusal(405, format!("{} takes {method}, not {}", request.path, request.method)));
    }
    Ok(route)
}

fn unsupported(what: &str) -> Refusal {
    Refusal(501, format!("{} has no {what}", release::LIBRARY))
}

fn parse<'a, T: Deserialize<'a>>(body: &'a [u8], want: &str) -> Result<T, Refusal> {
    serde_json::from_slice(body).map_err(|e| Refusal(400, format!("the body is not {want}: {e}")))
}

fn parse_write(body: &[u8]) -> Result<Write, Refusal> {
    let Command::Set { key, value } = parse(body, r#"{"Set":{"key":"k","value":"v"}}"#)?;
    Ok(Write::new(&key, &value))
}

fn parse_key(body: &[u8]) -> Result<Cow<'_, str>, Refusal> {
    parse(body, r#"a key in quotes, as "k""#)
}

/// Appends a result as JSON, `{"Ok":...}` or `{"Err":...}`.
pub fn put_json(body: &mut Vec<u8>, value: &impl Serialize) {
    serde_json::to_writer(body, value).expect("a Vec takes everything, and the value has a JSON form");
}

/// Appends the answer to a write that was applied.
fn put_written(body: &mut Vec<u8>, id: &LogId, write: &Write) {
    let (term, node, index) = (id.leader_id.term, id.leader_id.node_id, id.index);
    write!(body, r#"{{"Ok":{{"log_id":{{"leader_id":{{"term":{term},"node_id":{node}}},"index":{index}}},"data":{{"value":"#)
        .expect("a Vec takes everything");
    put_string(body, write.value());
    body.extend_from_slice(br#"},"membership":null}}"#);
}

/// Appends `{"Err":{"kind":"why"}}`.
fn put_failure(body: &mut Vec<u8>, kind: &str, why: &str) {
    write!(body, r#"{{"Err":{{"{kind}":"#).expect("a Vec takes everything");
    put_string(body, why);
    body.extend_from_slice(b"}}");
}

impl Handler for Node {
    async fn handle(&self, request: Request<'_>, body: &mut Vec<u8>, alarm: &mut Alarm) -> u16 {
        let result = match route(&request) {
            Ok(Route::Write) => self.write(request.body, body, alarm).await,
            Ok(Route::ConsistentRead) => self.confirmed_read(false, request.body, body, alarm).await,
            Ok(Route::LeaseRead) if !release::LEASE_READS => Err(unsupported("lease reads")),
            Ok(Route::LeaseRead) => self.confirmed_read(true, request.body, body, alarm).await,
            Ok(Route::Read) => parse_key(request.body).map(|key| self.read(&key, body)),
            Ok(Route::Values) => parse(request.body, r#"a list of keys, as ["k"]"#).map(|keys: Vec<_>| {
                put_values(body, &self.machine.state(), &keys);
                200
            }),
            Ok(Route::Writes) => {
                parse(request.body, "the first and the last number, as [1,9]").map(|(first, last)| {
                    put_writes(body, self.machine.state(), first, last);
                    200
                })
            }
            Ok(Route::Init) => self.init(request.body, body).await,
            Ok(Route::AddLearner) => self.add_learner(request.body, body).await,
            Ok(Route::ChangeMembership) => self.change_membership(request.body, body).await,
            Ok(Route::ChangeMember) => self.change_member(request.body, body).await,
            Ok(Route::TransferLeader) => self.transfer_leader(request.body, body).await,
            Ok(Route::Metrics) => {
                put_json(body, &Ok::<_, ()>(&*self.raft.metrics().borrow_watched()));
                Ok(200)
            }
            Ok(Route::Status) => {
                put_json(body, &self.status());
                Ok(200)
            }
            Err(refusal) => Err(refusal),
        };
        result.unwrap_or_else(|Refusal(status, why)| {
            put_error(body, &why);
            status
        })
    }
}

impl Node {
    async fn write(&self, input: &[u8], body: &mut Vec<u8>, alarm: &mut Alarm) -> Result<u16, Refusal> {
        let write = parse_write(input)?;
        let seconds = self.write_timeout.as_secs_f64();
        if self.cut_off.load(Ordering::Relaxed) {
            let why = format!("no majority has answered this leader for {seconds} s: not written");
            put_failure(body, "NoQuorum", &why);
            return Ok(503);
        }
        let unknown = |body: &mut Vec<u8>, why: &str| {
            put_failure(body, "Unknown", why);
            Ok(503)
        };
        if !self.leadership.borrow().leads() {
            // /metrics names a leader before it accepts writes.
            self.await_leadership(|now| now.leads() || !self.is_elected()).await;
        }
        let before = *self.leadership.borrow();
        let answer = release::submit(&self.raft, write.clone()).await;
        match alarm.within(self.write_timeout, answer).await {
            Some(Ok(Ok(response))) => {
                put_written(body, &response.log_id, &write);
                Ok(200)
            }
            // 0.9 says the same of a write that it did not take, and of
            // one that it took and had to cut from its log as another node came
            // to lead. The latter may be in a third node's log, and be applied
            // in the end.
            Some(Ok(Err(_))) if write.was_logged() => {
                unknown(body, "the node stepped down with the write in its log")
            }
            Some(Ok(Err(e))) => {
                // During a transfer, a client that is redirected at once finds no other leader.
                if before.leads() && matches!(release::classify(&e), Failure::Deposed) {
                    self.await_leadership(|now| now != before).await;
                }
                put_json(body, &RaftResult::Err(Error::APIError(e)));
                Ok(200)
            }
            Some(Err(_)) => unknown(body, "the node has stopped"),
            None => unknown(body, &format!("no quorum within {seconds} s")),
        }
    }

    /// Answers with what this node holds.
    fn read(&self, key: &str, body: &mut Vec<u8>) -> u16 {
        put_json(body, &Ok::<_, ()>(self.machine.state().get(key)));
        200
    }

    async fn confirmed_read(
        &self,
        lease: bool,
        input: &[u8],
        body: &mut Vec<u8>,
        alarm: &mut Alarm,
    ) -> Result<u16, Refusal> {
        let key = parse_key(input)?;
        let round = self.confirmations[usize::from(lease)].join();
        match alarm.within(self.write_timeout, round).await.and_then(Result::ok).flatten() {
            Some(Ok(_)) => Ok(self.read(&key, body)),
            Some(Err(e)) => {
                put_json(body, &Err::<(), _>(e));
                Ok(200)
            }
            None => Err(Refusal(503, format!("no quorum within {} s", self.write_timeout.as_secs_f64()))),
        }
    }

    async fn init(&self, input: &[u8], body: &mut Vec<u8>) -> Result<u16, Refusal> {
        let mut members: Vec<(u64, String)> =
            parse(input, r#"a list of members, as [[1,"HOST:PORT"]], or []"#)?;
        if members.is_empty() {
            members.push((self.local.id, self.local.addr.clone()));
        }
        put_json(body, &self.initialize(members).await?);
        Ok(200)
    }

    async fn add_learner(&self, input: &[u8], body: &mut Vec<u8>) -> Result<u16, Refusal> {
        let (id, addr) = parse(input, r#"a node and its address, as [2,"HOST:PORT"]"#)?;
        put_json(body, &self.admit(id, addr, true).await?);
        Ok(200)
    }

    async fn change_membership(&self, input: &[u8], body: &mut Vec<u8>) -> Result<u16, Refusal> {
        let voters: BTreeSet<u64> = parse(input, "a list of nodes, as [1,2,3]")?;
        put_json(body, &self.set_voters(voters).await?);
        Ok(200)
    }

    async fn transfer_leader(&self, input: &[u8], body: &mut Vec<u8>) -> Result<u16, Refusal> {
        let result = self.transfer(parse(input, "a node, as 2")?).await;
        put_json(body, &Ok::<_, ()>(result.ok_or_else(|| unsupported("leader transfer"))??));
        Ok(200)
    }

    async fn change_member(&self, input: &[u8], body: &mut Vec<u8>) -> Result<u16, Refusal> {
        let (change, id) = parse(input, r#""join", "promote" or "remove" and a node, as ["join",4]"#)?;
        put_json(body, &Ok::<_, ()>(self.change(change, id).await?));
        Ok(200)
    }
}

/// Answers at once, without a cluster: what the HTTP side costs by itself.
pub struct AnswerOnly {
    id: u64,
    count: AtomicU64,
    identity: Identity,
}

impl AnswerOnly {
    pub fn new(id: u64, identity: Identity) -> Self {
        Self { id, count: AtomicU64::new(0), identity }
    }
}

impl Handler for AnswerOnly {
    async fn handle(&self, request: Request<'_>, body: &mut Vec<u8>, _: &mut Alarm) -> u16 {
        let result = match route(&request) {
            Ok(Route::Write) => parse_write(request.body).map(|write| {
                let index = self.count.fetch_add(1, Ordering::Relaxed) + 1;
                let leader_id = LeaderId { term: 1, node_id: self.id };
                put_written(body, &LogId::new(leader_id, index), &write);
            }),
            Ok(Route::Metrics) => {
                let (id, count) = (self.id, self.count.load(Ordering::Relaxed));
                write!(body, r#"{{"Ok":{{"id":{id},"state":"Leader","current_leader":{id},"current_term":1,"last_log_index":{count}}}}}"#)
                    .expect("a Vec takes everything");
                Ok(())
            }
            Ok(Route::Status) => {
                let count = self.count.load(Ordering::Relaxed);
                put_json(body, &Status::without_raft(self.id, count, VERSION, &self.identity));
                Ok(())
            }
            Ok(_) => Err(Refusal(503, "this server only answers, there is no cluster".into())),
            Err(refusal) => Err(refusal),
        };
        match result {
            Ok(()) => 200,
            Err(Refusal(status, why)) => {
                put_error(body, &why);
                status
            }
        }
    }
}
