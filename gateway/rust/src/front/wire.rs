//! Frames, and the protobuf messages of gateway.proto. Decoding borrows from the input and
//! skips unknown fields.

use crate::codec::{Input, Malformed, put_bytes, put_number};
use crate::status::{Change, Leadership, Status};

/// A frame's kind and big-endian length.
pub const HEADER: usize = 5;
pub const MAX_MESSAGE: usize = 4 << 20;

pub mod kind {
    pub const ERROR: u8 = 0;
    pub const PROPOSE: u8 = 1;
    pub const STATUS: u8 = 2;
    pub const TRANSFER_LEADER: u8 = 3;
    pub const VALUES: u8 = 4;
    pub const WRITES: u8 = 5;
    pub const CHANGE_MEMBERS: u8 = 6;
    pub const CAMPAIGN: u8 = 7;
}

/// Values of the enum `Read`.
pub mod read {
    pub const NONE: u64 = 0;
    pub const LINEARIZABLE: u64 = 1;
    pub const LEASE: u64 = 2;
    pub const LOCAL: u64 = 3;
}

type Result<T> = std::result::Result<T, Malformed>;

/// Returns the size of the frame that `input` starts with, header included, or that of a
/// header if `input` is shorter.
pub fn frame_size(input: &[u8]) -> Result<usize> {
    let Some(&[_, length @ ..]) = input.first_chunk::<HEADER>() else { return Ok(HEADER) };
    match u32::from_be_bytes(length) as usize {
        length @ ..=MAX_MESSAGE => Ok(HEADER + length),
        _ => Err(Malformed("a frame is longer than 4 MiB")),
    }
}

pub fn put_frame(out: &mut Vec<u8>, kind: u8, message: impl FnOnce(&mut Vec<u8>)) {
    out.extend_from_slice(&[kind, 0, 0, 0, 0]);
    let start = out.len();
    message(out);
    let length = (out.len() - start) as u32;
    out[start - 4..start].copy_from_slice(&length.to_be_bytes());
}

#[derive(Debug, PartialEq)]
pub enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
    /// No request has a fixed-width field.
    Fixed,
}

/// Reads the next field's number and value.
#[inline]
pub fn field<'a>(input: &mut Input<'a>) -> Result<Option<(u64, Value<'a>)>> {
    if input.is_empty() {
        return Ok(None);
    }
    let tag = input.number()?;
    let value = match (tag >> 3, tag & 7) {
        (0, _) => return Err(Malformed("a field has the number 0")),
        (_, 0) => Value::Number(input.number()?),
        (_, 1) => input.array::<8>().map(|_| Value::Fixed)?,
        (_, 2) => Value::Bytes(input.bytes()?),
        (_, 5) => input.array::<4>().map(|_| Value::Fixed)?,
        _ => return Err(Malformed("a field has an unsupported wire type")),
    };
    Ok(Some((tag >> 3, value)))
}

#[derive(Debug, Default, PartialEq)]
pub struct Proposal<'a> {
    pub id: u32,
    pub command: &'a [u8],
    pub read: u64,
}

/// Reads the next proposal of a `ProposeRequest`.
pub fn next_proposal<'a>(request: &mut Input<'a>) -> Result<Option<Proposal<'a>>> {
    while let Some(outer) = field(request)? {
        let (1, Value::Bytes(message)) = outer else { continue };
        let (mut input, mut proposal) = (Input(message), Proposal::default());
        while let Some(inner) = field(&mut input)? {
            match inner {
                (1, Value::Number(id)) => proposal.id = id as u32,
                (2, Value::Bytes(command)) => proposal.command = command,
                (3, Value::Number(read)) => proposal.read = read,
                _ => {}
            }
        }
        return Ok(Some(proposal));
    }
    Ok(None)
}

/// Reads a message whose fields 1 and 2, if any, are numbers.
pub fn numbers(message: &[u8]) -> Result<[u64; 2]> {
    let (mut input, mut numbers) = (Input(message), [0; 2]);
    while let Some(field) = field(&mut input)? {
        if let (number @ 1..=2, Value::Number(value)) = field {
            numbers[number as usize - 1] = value;
        }
    }
    Ok(numbers)
}

/// Reads the keys of a `ValuesRequest`, packed or not.
pub fn keys(message: &[u8]) -> Result<Vec<u64>> {
    let (mut input, mut keys) = (Input(message), Vec::new());
    while let Some(field) = field(&mut input)? {
        match field {
            (1, Value::Number(key)) => keys.push(key),
            (1, Value::Bytes(packed)) => {
                let mut packed = Input(packed);
                while !packed.is_empty() {
                    keys.push(packed.number()?);
                }
            }
            _ => {}
        }
    }
    Ok(keys)
}

/// Converts a value of the enum `Change`.
pub fn change(value: u64) -> Option<Change> {
    match value {
        1 => Some(Change::Join),
        2 => Some(Change::Promote),
        3 => Some(Change::Remove),
        _ => None,
    }
}

pub fn put_number_field(out: &mut Vec<u8>, field: u64, value: u64) {
    put_number(out, field << 3);
    put_number(out, value);
}

pub fn put_bytes_field(out: &mut Vec<u8>, field: u64, value: &[u8]) {
    put_number(out, field << 3 | 2);
    put_bytes(out, value);
}

fn put_message_field(out: &mut Vec<u8>, field: u64, message: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = Vec::new();
    message(&mut bytes);
    put_bytes_field(out, field, &bytes);
}

pub fn put_error(out: &mut Vec<u8>, message: &str, unsupported: bool) {
    put_frame(out, kind::ERROR, |out| {
        put_bytes_field(out, 1, message.as_bytes());
        put_number_field(out, 2, unsupported.into());
    });
}

pub fn put_status(out: &mut Vec<u8>, status: &Status, confirmed: &[u64]) {
    let Status { node, leader, term, applied, count, snapshot, first, snapshots_installed, .. } = *status;
    for (field, value) in [(1, node), (3, leader), (4, term), (5, applied), (6, count)] {
        put_number_field(out, field, value);
    }
    for (field, value) in [(13, snapshot), (14, first), (17, snapshots_installed)] {
        put_number_field(out, field, value);
    }
    let paid = *crate::cost::paid();
    if paid.writes > 0 {
        put_number_field(out, 22, paid.writes);
        put_number_field(out, 23, paid.cpu_ns);
    }
    for (field, text) in [(7, &*status.digest), (8, status.version), (9, status.log), (12, status.durable)] {
        put_bytes_field(out, field, text.as_bytes());
    }
    for identity in status.identity.iter() {
        let settings = identity.settings.iter().map(|(name, value)| (10, &**name, value));
        for (field, name, value) in
            settings.chain(identity.build.iter().map(|(name, value)| (11, *name, value)))
        {
            put_message_field(out, field, |out| {
                put_bytes_field(out, 1, name.as_bytes());
                put_bytes_field(out, 2, value.as_bytes());
            });
        }
    }
    let reads = [confirmed, &[read::LOCAL]].concat();
    for (field, list) in [(15, &*status.voters), (16, &*status.learners), (18, &*reads)] {
        put_message_field(out, field, |out| list.iter().for_each(|&n| put_number(out, n)));
    }
}

/// A `ProposeResponse` under construction. Its buffers are reused.
#[derive(Default)]
pub struct Response {
    pub leadership: Option<Leadership>,
    /// Packed ids.
    applied: Vec<u8>,
    rejected: Vec<u8>,
    unknown: Vec<u8>,
    read: Vec<u8>,
    /// Encoded fields.
    values: Vec<u8>,
    reason: Vec<u8>,
}

impl Response {
    pub fn applied(&mut self, id: u32) {
        put_number(&mut self.applied, id.into());
    }

    pub fn rejected(&mut self, id: u32, reason: &str) {
        put_number(&mut self.rejected, id.into());
        reason.as_bytes().clone_into(&mut self.reason);
    }

    pub fn unknown(&mut self, id: u32, reason: &str) {
        put_number(&mut self.unknown, id.into());
        reason.as_bytes().clone_into(&mut self.reason);
    }

    pub fn read(&mut self, id: u32, value: &[u8]) {
        put_number(&mut self.read, id.into());
        put_bytes_field(&mut self.values, 7, value);
    }

    /// The size of the answers in bytes.
    pub fn size(&self) -> usize {
        self.applied.len() + self.rejected.len() + self.unknown.len() + self.read.len() + self.values.len()
    }

    /// Moves the response to `out` as a frame, unless it is empty.
    pub fn take(&mut self, out: &mut Vec<u8>) {
        if self.size() == 0 && self.leadership.is_none() {
            return;
        }
        put_frame(out, kind::PROPOSE, |out| {
            if let Some(Leadership { leader, term, node }) = self.leadership.take() {
                put_message_field(out, 4, |out| {
                    put_number_field(out, 1, leader);
                    put_number_field(out, 2, term);
                    put_number_field(out, 3, node);
                });
            }
            let Self { applied, rejected, unknown, reason, read, values, .. } = self;
            for (field, bytes) in [(1, applied), (2, rejected), (3, unknown), (5, reason), (6, read)] {
                if !bytes.is_empty() {
                    put_bytes_field(out, field, bytes);
                    bytes.clear();
                }
            }
            out.append(values);
        });
    }
}

#[cfg(test)]
pub mod tests {
    use super::*;
    use crate::testing::Random;

    pub fn put_proposal(out: &mut Vec<u8>, proposal: &Proposal) {
        put_message_field(out, 1, |out| {
            put_number_field(out, 1, proposal.id.into());
            put_bytes_field(out, 2, proposal.command);
            put_number_field(out, 3, proposal.read);
        });
    }

    fn proposals(message: &[u8]) -> Result<Vec<Proposal<'_>>> {
        let mut input = Input(message);
        std::iter::from_fn(|| next_proposal(&mut input).transpose()).collect()
    }

    /// A field that no request defines, of any wire type.
    fn put_unknown(out: &mut Vec<u8>, random: &mut Random) {
        let (field, (wire_type, size)) = (5 + random.below(1000) as u64, [(1, 8), (5, 4)][random.below(2)]);
        match random.below(4) {
            0 => put_number_field(out, field, random.next()),
            1 => put_bytes_field(out, field, &vec![0xff; random.below(200)]),
            2 => {
                put_number(out, field << 3 | wire_type);
                out.extend(std::iter::repeat_n(0xff, size));
            }
            _ => {}
        }
    }

    #[test]
    fn requests_round_trip_and_damaged_ones_do_not_panic() {
        let mut random = Random(1);
        let commands: Vec<u8> = (0..300).map(|_| random.next() as u8).collect();
        for _ in 0..10_000 {
            let (mut sent, mut message) = (Vec::new(), Vec::new());
            for _ in 0..random.below(4) {
                let id = random.next() as u32 >> random.below(32);
                sent.push(Proposal { id, command: &commands[random.below(301)..], read: random.next() % 5 });
                put_unknown(&mut message, &mut random);
                put_proposal(&mut message, &sent[sent.len() - 1]);
            }
            assert_eq!(proposals(&message).as_ref(), Ok(&sent));
            if message.is_empty() {
                continue;
            }
            // A truncated message never yields a shortened command.
            if let Ok(read) = proposals(&message[..random.below(message.len())]) {
                assert!(read.len() < sent.len() && sent.starts_with(&read));
            }
            for _ in 0..3 {
                let at = random.below(message.len().min(16));
                message[at] = random.next() as u8;
            }
            let _ = (proposals(&message), keys(&message), numbers(&message), frame_size(&message));
        }
    }

    #[test]
    fn malformed_requests_are_errors() {
        for message in [&[0x0a][..], &[0x0a, 1], &[0x0a, 1, 0x08], &[0, 0], &[0x0b], &[0x09, 1], &[0xff; 11]]
        {
            assert!(proposals(message).is_err(), "{message:x?}");
        }
        assert_eq!(keys(&[0x0a, 3, 1, 0x80, 1, 0x08, 7]), Ok(vec![1, 128, 7]));
        assert!(keys(&[0x0a, 1, 0x80]).is_err());
        assert_eq!(frame_size(&[1, 0, 0x40, 0, 0]), Ok(HEADER + MAX_MESSAGE));
        assert!(frame_size(&[1, 0, 0x40, 0, 1]).is_err());
    }
}
