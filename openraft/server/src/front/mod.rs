//! The common front end (docs/frontend.md): length-prefixed protobuf messages over TCP.

mod calls;
mod connection;
mod null;
mod raft;
mod wire;

use std::future::Future;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::watch;

pub use self::null::Null;
use crate::machine::Machine;
use crate::members::Change;
use crate::node::{Leadership, Status};
use crate::places::Places;

/// How long a connection must have been idle before a new one may replace it.
const IDLE: Duration = Duration::from_secs(1);

/// What the front end serves: a Raft node, or `Null`.
pub trait Backend: Send + Sync + 'static {
    type Pending: Pending;

    fn leadership(&self) -> watch::Receiver<Leadership>;

    fn machine(&self) -> &Machine;

    fn status(&self) -> Status<'_>;

    /// Submits a valid command. Commands complete in order while the leadership lasts.
    fn propose(&self, command: &[u8]) -> impl Future<Output = Self::Pending> + Send;

    /// Returns when the state machine has every write that was acknowledged before the call.
    fn confirm(&self) -> impl Future<Output = Result<(), String>> + Send;

    /// Returns `None` if the backend has no membership.
    fn change(&self, change: Change, node: u64) -> impl Future<Output = Option<Result<(), String>>> + Send;
}

/// The outcome of a submitted write: true if it was applied, false if that is unknown.
pub trait Pending: Send {
    fn try_outcome(&mut self) -> Option<bool>;

    fn poll_outcome(&mut self, cx: &mut Context) -> Poll<bool>;
}

/// Serves up to `max_connections`. A further one replaces the connection that has been idle
/// longest, or is closed if none is idle.
pub async fn serve(listener: TcpListener, max_connections: usize, backend: Arc<impl Backend>) {
    let mut places = Places::new(max_connections, IDLE);
    loop {
        let Ok((stream, from)) = listener.accept().await else {
            // Out of file descriptors, for example.
            tokio::time::sleep(Duration::from_millis(50)).await;
            continue;
        };
        if places.make_room() {
            let backend = backend.clone();
            places.run(|place| async move {
                match connection::run(stream, backend, &place).await {
                    Err(e) if e.kind() == std::io::ErrorKind::InvalidData => {
                        eprintln!("closed the client connection from {from}: {e}");
                    }
                    _ => {}
                }
            });
        }
    }
}
