//! The common front end's view of a Raft node.

use std::task::{Context, Poll};
use std::{future::Future, pin::Pin};

use openraft::raft::ClientWriteResult;
use tokio::sync::oneshot::{self, error::TryRecvError};
use tokio::sync::watch;

use super::{Backend, Pending};
use crate::machine::Machine;
use crate::members::{Change, Refusal};
use crate::node::{Leadership, Node, Status};
use crate::types::{Member, Types};
use crate::write::Write;

type Answer = oneshot::Receiver<ClientWriteResult<Types>>;

/// Every error means unknown, because the library also returns ForwardToLeader for a write
/// that it has truncated from its log and that another node may commit.
impl Pending for Answer {
    fn try_outcome(&mut self) -> Option<bool> {
        match self.try_recv() {
            Err(TryRecvError::Empty) => None,
            answer => Some(matches!(answer, Ok(Ok(_)))),
        }
    }

    fn poll_outcome(&mut self, cx: &mut Context) -> Poll<bool> {
        Pin::new(self).poll(cx).map(|answer| matches!(answer, Ok(Ok(_))))
    }
}

impl Backend for Node {
    type Pending = Answer;

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    fn machine(&self) -> &Machine {
        &self.machine
    }

    fn status(&self) -> Status<'_> {
        self.status()
    }

    async fn propose(&self, command: &[u8]) -> Answer {
        // If Raft has stopped, the receiver of a dropped sender reports an unknown outcome.
        self.raft.client_write_ff(Write::from_command(command)).await.unwrap_or_else(|_| oneshot::channel().1)
    }

    async fn confirm(&self) -> Result<(), String> {
        let mut leadership = self.leadership.subscribe();
        let confirm = async {
            let Err(e) = self.confirmations.confirm(&self.raft).await else { return Ok(()) };
            if e.forward_to_leader::<Member>().is_some() {
                // The client must learn of the lost leadership before the rejection.
                let _ = leadership.wait_for(|leadership| !leadership.leads()).await;
            }
            Err(e.to_string())
        };
        let result = tokio::time::timeout(self.write_timeout, confirm).await;
        result.unwrap_or_else(|_| Err(format!("no quorum within {} s", self.write_timeout.as_secs_f64())))
    }

    async fn change(&self, change: Change, node: u64) -> Option<Result<(), String>> {
        Some(self.change(change, node).await.map_err(|Refusal(_, why)| why))
    }
}
