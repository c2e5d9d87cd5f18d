//! The requests that are not proposals.

use super::Backend;
use super::wire::{self, MAX_MESSAGE, kind, put_bytes_field, put_error, put_frame, put_number_field};
use crate::codec::Malformed;
use crate::state::{Map, State};

/// The size of a page of write numbers.
const PAGE: usize = 1 << 20;

/// Appends the response to a call.
pub async fn answer<B: Backend>(
    backend: &B,
    call: u8,
    message: &[u8],
    out: &mut Vec<u8>,
) -> Result<(), Malformed> {
    match call {
        kind::STATUS => {
            wire::numbers(message)?;
            put_frame(out, call, |out| {
                wire::put_status(out, &backend.status(), super::confirmed_levels(backend).0)
            });
        }
        kind::TRANSFER_LEADER => {
            let [to, _] = wire::numbers(message)?;
            let leadership = *backend.leadership().borrow();
            let result = match leadership.leads() && to == leadership.node {
                true => Some(Ok(())),
                false => backend.transfer(to).await,
            };
            put_result(out, call, result, &format!("{} has no leader transfer", B::LIBRARY));
        }
        kind::VALUES => {
            let keys = wire::keys(message)?;
            backend.with_state(|state| put_values(out, &keys, state));
        }
        kind::WRITES => {
            let [first, last] = wire::numbers(message)?;
            backend.with_state(|state| put_writes(out, first, last, state));
        }
        kind::CHANGE_MEMBERS => {
            let [change, node] = wire::numbers(message)?;
            let result = match wire::change(change) {
                Some(change) => backend.change(change, node).await,
                None => Some(Err(format!("{change} is not a membership change"))),
            };
            put_result(out, call, result, "this server has no membership");
        }
        kind::CAMPAIGN => {
            wire::numbers(message)?;
            put_result(out, call, backend.campaign().await, "this server does not campaign on request");
        }
        _ => put_error(out, &format!("unknown frame kind {call}"), true),
    }
    Ok(())
}

fn put_result(out: &mut Vec<u8>, call: u8, result: Option<Result<(), String>>, unsupported: &str) {
    match result {
        Some(Ok(())) => put_frame(out, call, |_| ()),
        Some(Err(why)) => put_error(out, &why, false),
        None => put_error(out, unsupported, true),
    }
}

/// Answers as many of the keys as fit into a frame.
fn put_values(out: &mut Vec<u8>, keys: &[u64], state: &State<impl Map>) {
    /// Covers the tags and lengths of one value and of the index.
    const OVERHEAD: usize = 16;
    put_frame(out, kind::VALUES, |out| {
        let end = out.len() + MAX_MESSAGE - OVERHEAD;
        for value in keys.iter().map(|&key| state.value(key)) {
            if out.len() + value.len() > end {
                break;
            }
            put_bytes_field(out, 1, value);
        }
        put_number_field(out, 2, state.last_command());
    });
}

fn put_writes(out: &mut Vec<u8>, first: u64, last: u64, state: &State<impl Map>) {
    let mut page = Vec::new();
    let next = state.requests.put(&mut page, first, last, PAGE);
    put_frame(out, kind::WRITES, |out| {
        put_bytes_field(out, 1, &page);
        put_number_field(out, 2, next.unwrap_or(0));
        put_number_field(out, 3, state.repeats(first, last));
        put_number_field(out, 4, state.requests.floor);
    });
}
