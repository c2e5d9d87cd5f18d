//! The requests that are not proposals.

use super::wire::{self, kind, put_bytes_field, put_error, put_frame, put_number_field, MAX_MESSAGE};
use super::Backend;
use crate::codec::Malformed;
use crate::state::State;

/// The size of a page of write numbers.
const PAGE: usize = 1 << 20;

/// Appends the response to a call.
pub async fn answer(
    backend: &impl Backend,
    call: u8,
    message: &[u8],
    out: &mut Vec<u8>,
) -> Result<(), Malformed> {
    match call {
        kind::STATUS => {
            wire::numbers(message)?;
            put_frame(out, call, |out| wire::put_status(out, &backend.status()));
        }
        kind::TRANSFER_LEADER => {
            let [to, _] = wire::numbers(message)?;
            let leadership = *backend.leadership().borrow();
            match leadership.leads() && to == leadership.node {
                true => put_frame(out, call, |_| ()),
                false => put_error(out, "openraft 0.9 has no leader transfer", true),
            }
        }
        kind::VALUES => put_values(out, &wire::keys(message)?, &backend.machine().state()),
        kind::WRITES => {
            let [first, last] = wire::numbers(message)?;
            put_writes(out, first, last, &backend.machine().state());
        }
        kind::CHANGE_MEMBERS => {
            let [change, node] = wire::numbers(message)?;
            let result = match wire::change(change) {
                Some(change) => backend.change(change, node).await,
                None => Some(Err(format!("{change} is not a membership change"))),
            };
            match result {
                Some(Ok(())) => put_frame(out, call, |_| ()),
                Some(Err(why)) => put_error(out, &why, false),
                None => put_error(out, "this server has no membership", true),
            }
        }
        _ => put_error(out, &format!("unknown frame kind {call}"), true),
    }
    Ok(())
}

/// Answers as many of the keys as fit into a frame.
fn put_values(out: &mut Vec<u8>, keys: &[u64], state: &State) {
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
        put_number_field(out, 2, state.applied_index());
    });
}

fn put_writes(out: &mut Vec<u8>, first: u64, last: u64, state: &State) {
    let mut page = Vec::new();
    let next = state.requests.put(&mut page, first, last, PAGE);
    put_frame(out, kind::WRITES, |out| {
        put_bytes_field(out, 1, &page);
        put_number_field(out, 2, next.unwrap_or(0));
        put_number_field(out, 3, state.repeats(first, last));
        put_number_field(out, 4, state.requests.floor);
    });
}
