//! Reads, and what a node can be asked of its state for a run's proof.

use std::borrow::Cow;
use std::io::Write;
use std::sync::MutexGuard;

use gateway::requests::Requests;

use crate::api::put_json;
use crate::state::State;
use crate::types::{Error, ReadError};

/// Bytes of values, or of numbers, in an answer; one more may go beyond it.
const PAGE: usize = 256 << 10;

pub type Confirmed = Result<(), Error<ReadError>>;

/// Appends what the state holds of the first of the keys, as many as fit.
pub fn put_values(body: &mut Vec<u8>, state: &State, keys: &[Cow<str>]) {
    write!(body, r#"{{"Ok":{{"applied":{},"values":["#, state.applied.map_or(0, |id| id.index))
        .expect("a Vec takes everything");
    let start = body.len();
    for key in keys {
        if body.len() > start {
            body.push(b',');
        }
        put_json(body, &state.get(key));
        if body.len() - start >= PAGE {
            break;
        }
    }
    body.extend_from_slice(b"]}}");
}

/// Appends the numbers of applied writes from first to last, in hexadecimal digits as
/// `Requests::put` has them, and where to go on, 0 when these were all.
pub fn put_writes(body: &mut Vec<u8>, state: MutexGuard<State>, first: u64, last: u64) {
    let Requests { twice, floor, .. } = state.requests;
    let mut writes = Vec::new();
    let next = state.requests.put(&mut writes, first, last, PAGE).unwrap_or(0);
    drop(state);
    write!(body, r#"{{"Ok":{{"twice":{twice},"floor":{floor},"next":{next},"writes":""#)
        .expect("a Vec takes everything");
    let digit = |half: u8| b"0123456789abcdef"[usize::from(half)];
    body.extend(writes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]));
    body.extend_from_slice(br#""}}"#);
}
