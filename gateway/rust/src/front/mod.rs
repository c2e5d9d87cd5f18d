//! The common front end (docs/frontend.md): length-prefixed protobuf messages over TCP.

mod calls;
mod connection;
mod null;
mod wire;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::oneshot::{self, error::TryRecvError};
use tokio::sync::watch;

pub use self::null::Null;
use crate::places::Places;
use crate::rounds::Rounds;
use crate::state::{Map, State};
use crate::status::{Change, Leadership, Status};

/// How long a connection must have been idle before a new one may replace it.
const IDLE: Duration = Duration::from_secs(1);

/// What the front end serves: a Raft node, or `Null`.
pub trait Backend: Send + Sync + 'static {
    type Pending: Pending;
    type Map: Map;

    /// The library's name in messages.
    const LIBRARY: &'static str;
    /// Whether `confirm` also works on a follower.
    const FOLLOWER_READS: bool = false;
    /// Whether writes may get no outcome after a change of leadership. The front end then
    /// reports them as unknown.
    const ABANDONS_WRITES: bool = false;
    /// Whether `check_lease` serves lease reads, beside the linearizable reads of `confirm`.
    const CHECKS_LEASE: bool = false;

    fn leadership(&self) -> watch::Receiver<Leadership>;

    fn with_state<T>(&self, read: impl FnOnce(&State<Self::Map>) -> T) -> T;

    fn status(&self) -> Status<'_>;

    /// Submits a valid command. Commands complete in order while the leadership lasts.
    fn propose(&self, command: &[u8]) -> impl Future<Output = Self::Pending> + Send;

    /// Returns when the state machine has every write that was acknowledged before the call, or
    /// fails in bounded time. A change of leadership must be published before the failure it causes.
    fn confirm(&self) -> impl Future<Output = Result<(), String>> + Send;

    /// Whether `confirm` trusts a lease. The front end then serves lease reads instead of linearizable ones.
    fn confirms_by_lease(&self) -> bool {
        false
    }

    /// Like `confirm`, but may trust a lease.
    fn check_lease(&self) -> impl Future<Output = Result<(), String>> + Send {
        self.confirm()
    }

    /// Returns `None` if the backend has no membership.
    fn change(&self, _: Change, _node: u64) -> impl Future<Output = Option<Result<(), String>>> + Send {
        async { None }
    }

    /// Starts a new cluster's first election. It fails unless this node is a founder that has seen
    /// no election, and returns `None` if the library has no such call.
    fn campaign(&self) -> impl Future<Output = Option<Result<(), String>>> + Send {
        async { None }
    }

    /// Returns when the node leads; `None` if the library has no leadership transfer.
    fn transfer(&self, _node: u64) -> impl Future<Output = Option<Result<(), String>>> + Send {
        async { None }
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Outcome {
    Applied,
    /// The write never reached the log, because the node did not lead.
    Rejected,
    Unknown,
}

/// The outcome of a submitted write.
pub trait Pending: Send {
    fn try_outcome(&mut self) -> Option<Outcome>;

    fn poll_outcome(&mut self, cx: &mut Context) -> Poll<Outcome>;

    /// The outcome to report after a change of leadership; see `Backend::ABANDONS_WRITES`.
    fn abandon(&mut self) -> Outcome {
        self.try_outcome().unwrap_or(Outcome::Unknown)
    }
}

/// A dropped sender means unknown.
impl Pending for oneshot::Receiver<Outcome> {
    fn try_outcome(&mut self) -> Option<Outcome> {
        match self.try_recv() {
            Err(TryRecvError::Empty) => None,
            outcome => Some(outcome.unwrap_or(Outcome::Unknown)),
        }
    }

    fn poll_outcome(&mut self, cx: &mut Context) -> Poll<Outcome> {
        Pin::new(self).poll(cx).map(|outcome| outcome.unwrap_or(Outcome::Unknown))
    }
}

/// The levels of the reads that a confirmation precedes, that of `Backend::confirm` first, and their names.
fn confirmed_levels<B: Backend>(backend: &B) -> (&'static [u64], &'static str) {
    use wire::read::{LEASE, LINEARIZABLE};
    match (backend.confirms_by_lease(), B::CHECKS_LEASE) {
        (true, _) => (&[LEASE], "lease"),
        (false, true) => (&[LINEARIZABLE, LEASE], "linearizable, lease"),
        (false, false) => (&[LINEARIZABLE], "linearizable"),
    }
}

/// Serves up to `max_connections`. A further one replaces the connection that has been idle
/// longest, or is closed if none is idle.
pub async fn serve(listener: TcpListener, max_connections: usize, backend: Arc<impl Backend>) {
    let rounds = [false, true].map(|lease| {
        let backend = backend.clone();
        Rounds::start(move || {
            let backend = backend.clone();
            async move {
                match lease {
                    true => backend.check_lease().await,
                    false => backend.confirm().await,
                }
            }
        })
    });
    let mut places = Places::new(max_connections, IDLE);
    loop {
        let Ok((stream, from)) = listener.accept().await else {
            // Out of file descriptors, for example.
            tokio::time::sleep(Duration::from_millis(50)).await;
            continue;
        };
        if places.make_room() {
            let (backend, rounds) = (backend.clone(), rounds.clone());
            places.run(|place| async move {
                match connection::run(stream, backend, rounds, &place).await {
                    Err(e) if e.kind() == std::io::ErrorKind::InvalidData => {
                        eprintln!("closed the client connection from {from}: {e}");
                    }
                    _ => {}
                }
            });
        }
    }
}
