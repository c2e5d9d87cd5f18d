//! The state machine: a map from key to value, with a count, a digest and the
//! numbers of the writes.
//!
//! The map is split into shards that are copied on write. A copy of the whole
//! state, as a snapshot needs one, therefore costs 4096 reference counts, and
//! writes go on at once; a shard is copied when it is next written to while the
//! copy lives. No table ever grows as a whole, so a million keys are reached
//! without a pause.

use openraft::{EntryPayload, LogIdOptionExt};

use crate::cli::Frontend;
use crate::codec::{self, Input, Malformed};
use crate::kv::KvMap;
use crate::requests::{number_of, Requests};
use crate::textmap::TextMap;
use crate::types::{Entry, LogId, SnapshotMeta, StoredMembership};
use crate::write::Write;

pub const SHARDS: usize = 4096;
/// Bytes of a snapshot's chunk; one write may go beyond it.
const CHUNK: usize = 256 << 10;
/// What a chunk has in it, its first byte.
const WRITES: u8 = 0;
const NUMBERS: u8 = 1;
const REPEATS: u8 = 2;

/// The state at one index of the log.
#[derive(Clone)]
pub struct State {
    pub applied: Option<LogId>,
    pub membership: StoredMembership,
    /// Writes applied since the cluster began.
    pub count: u64,
    /// Numbers of the writes that have one.
    pub requests: Requests,
    map: Map,
}

#[derive(Clone)]
enum Map {
    Text(TextMap),
    Kv(KvMap),
}

/// The size of a map.
#[derive(Clone, Copy, Default)]
pub struct Size {
    pub keys: u64,
    /// An estimate of its memory.
    pub bytes: usize,
}

impl Size {
    const PER_KEY: usize = 56;

    pub fn add(&mut self, write: &Write) {
        self.keys += 1;
        self.bytes += Self::PER_KEY + write.bytes().len();
    }

    pub fn remove(&mut self, write: &Write) {
        self.keys -= 1;
        self.bytes -= Self::PER_KEY + write.bytes().len();
    }
}

impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "state of {} keys at {:?}", self.size().keys, self.applied)
    }
}

impl State {
    pub fn new(frontend: Frontend) -> Self {
        let map = match frontend {
            Frontend::Native => Map::Text(TextMap::default()),
            Frontend::Common => Map::Kv(KvMap::default()),
        };
        Self {
            applied: None,
            membership: StoredMembership::default(),
            count: 0,
            requests: Requests::default(),
            map,
        }
    }

    pub fn frontend(&self) -> Frontend {
        match self.map {
            Map::Text(_) => Frontend::Native,
            Map::Kv(_) => Frontend::Common,
        }
    }

    pub fn apply(&mut self, entry: Entry) {
        self.applied = Some(entry.log_id);
        match (entry.payload, &mut self.map) {
            (EntryPayload::Blank, _) => {}
            (EntryPayload::Normal(command), Map::Kv(map)) => {
                self.count += 1;
                map.apply(entry.log_id.index, command, &mut self.requests);
            }
            (EntryPayload::Normal(write), Map::Text(_)) => {
                #[cfg(debug_assertions)]
                let Some(write) = crate::faults::spoil(self, write) else {
                    return;
                };
                self.write(write);
            }
            (EntryPayload::Membership(membership), _) => {
                self.membership = StoredMembership::new(Some(entry.log_id), membership);
            }
        }
    }

    pub fn write(&mut self, write: Write) {
        self.number(&write);
        if let Map::Text(map) = &mut self.map {
            map.put(write);
        }
    }

    /// Notes that a write was applied.
    pub fn number(&mut self, write: &Write) {
        self.count += 1;
        if let Some(number) = number_of(write.key(), write.value()) {
            self.requests.add(number);
        }
    }

    /// The value of a key of the native front end.
    pub fn get(&self, key: &str) -> Option<&str> {
        match &self.map {
            Map::Text(map) => map.get(key),
            Map::Kv(_) => None,
        }
    }

    /// The value of a key of the common front end; empty if there is no such key.
    pub fn value(&self, key: u64) -> &[u8] {
        self.kv().and_then(|map| map.get(key)).unwrap_or_default()
    }

    /// Counts the writes from `first` to `last` that the common front end applied twice.
    pub fn repeats(&self, first: u64, last: u64) -> u64 {
        self.kv().map_or(0, |map| map.repeats.count(first, last))
    }

    /// The applied index in a status. The common front end reports that of the last command.
    pub fn applied_index(&self) -> u64 {
        self.kv().map_or(self.applied.index().unwrap_or(0), |map| map.last_index)
    }

    pub fn size(&self) -> Size {
        match &self.map {
            Map::Text(map) => map.size,
            Map::Kv(map) => map.size,
        }
    }

    /// 64 bits of the map and of the count: a write that is left out shows also
    /// when a later one has covered it.
    fn digest(&self) -> u64 {
        let sum = match &self.map {
            Map::Text(map) => map.sum,
            Map::Kv(map) => map.sum,
        };
        sum.wrapping_add(self.count.wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    /// The digest in a status.
    pub fn digest_text(&self) -> String {
        match self.kv() {
            Some(map) => format!("{:016x}{:016x}", map.sum, map.chain),
            None => format!("{:016x}", self.digest()),
        }
    }

    /// The state as a snapshot names it.
    pub fn meta(&self) -> SnapshotMeta {
        SnapshotMeta {
            last_log_id: self.applied,
            last_membership: self.membership.clone(),
            snapshot_id: codec::snapshot_id(&self.applied),
        }
    }

    fn kv(&self) -> Option<&KvMap> {
        match &self.map {
            Map::Text(_) => None,
            Map::Kv(map) => Some(map),
        }
    }

    /// The size of both sets of write numbers.
    fn numbers(&self) -> u64 {
        self.requests.len() + self.kv().map_or(0, |map| map.repeats.len())
    }

    /// Writes what precedes the chunks of a snapshot.
    pub fn put_head(&self, out: &mut Vec<u8>) {
        codec::put_meta(out, &self.meta());
        let Requests { twice, floor, .. } = self.requests;
        let shared = [self.count, self.digest(), self.size().keys, twice, floor, self.numbers()];
        let kv = self.kv().map(|map| [map.chain, map.last_index, map.repeats.floor]);
        for n in shared.into_iter().chain(kv.into_iter().flatten()) {
            codec::put_number(out, n);
        }
    }

    /// The chunks of a snapshot. Each is appended to the buffer that `next_chunk`
    /// is given.
    pub fn chunks(&self) -> Chunks<'_> {
        let numbers = (NUMBERS, &self.requests, 0);
        match &self.map {
            Map::Text(map) => Chunks { writes: Box::new(map.writes()), sets: vec![numbers] },
            Map::Kv(map) => {
                Chunks { writes: Box::new(map.writes()), sets: vec![(REPEATS, &map.repeats, 0), numbers] }
            }
        }
    }
}

pub struct Chunks<'a> {
    writes: Box<dyn Iterator<Item = &'a Write> + Send + Sync + 'a>,
    /// The sets that follow the writes: the kind of chunk, the set, and its next number.
    sets: Vec<(u8, &'a Requests, u64)>,
}

impl Chunks<'_> {
    /// Appends the next chunk; false when there is none.
    pub fn next_chunk(&mut self, out: &mut Vec<u8>) -> bool {
        let start = out.len();
        for write in self.writes.by_ref() {
            if out.len() == start {
                out.push(WRITES);
            }
            codec::put_write(out, write);
            if out.len() - start >= CHUNK {
                break;
            }
        }
        if out.len() > start {
            return true;
        }
        let Some((kind, set, next)) = self.sets.pop() else { return false };
        out.push(kind);
        self.sets.extend(set.put(out, next, u64::MAX, CHUNK).map(|next| (kind, set, next)));
        true
    }
}

/// A state that arrives in chunks.
pub struct Incoming {
    state: State,
    digest: u64,
    keys: u64,
    numbers: u64,
}

impl Incoming {
    pub fn new(head: &mut Input, frontend: Frontend) -> Result<Self, Malformed> {
        let meta = codec::meta(head)?;
        let (count, digest, keys) = (head.number()?, head.number()?, head.number()?);
        let (twice, floor, numbers) = (head.number()?, head.number()?, head.number()?);
        let mut state = State {
            applied: meta.last_log_id,
            membership: meta.last_membership,
            count,
            requests: Requests::new(twice, floor),
            ..State::new(frontend)
        };
        if let Map::Kv(map) = &mut state.map {
            (map.chain, map.last_index, map.repeats.floor) = (head.number()?, head.number()?, head.number()?);
        }
        head.end()?;
        Ok(Self { state, digest, keys, numbers })
    }

    pub fn chunk(&mut self, input: &mut Input) -> Result<(), Malformed> {
        if input.is_empty() {
            return Ok(()); // behind the last
        }
        match (input.byte()?, &mut self.state.map) {
            (WRITES, map) => {
                while !input.is_empty() {
                    match map {
                        Map::Text(map) => map.put(codec::write(input)?),
                        Map::Kv(map) => _ = map.put(codec::command(input)?),
                    }
                }
            }
            (NUMBERS, _) => self.state.requests.take(input)?,
            (REPEATS, Map::Kv(map)) => map.repeats.take(input)?,
            _ => return Err(Malformed("a chunk of unknown kind")),
        }
        if self.state.size().keys > self.keys {
            return Err(Malformed("a snapshot holds more keys than it says"));
        }
        Ok(())
    }

    /// The whole state, when it is what its sender said.
    pub fn finish(self) -> Result<State, Malformed> {
        let state = self.state;
        if (state.size().keys, state.digest(), state.numbers()) != (self.keys, self.digest, self.numbers) {
            return Err(Malformed("a snapshot is not what its head says: keys, numbers or digest differ"));
        }
        Ok(state)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{command_entry, write_entry};

    fn with(writes: &[(&str, &str)]) -> State {
        let mut state = State::new(Frontend::Native);
        for (i, (key, value)) in writes.iter().enumerate() {
            state.apply(write_entry(1, i as u64, key, value));
        }
        state
    }

    #[test]
    fn the_digest_is_of_the_content() {
        let one = with(&[("a", "1"), ("b", "2"), ("c", "3"), ("c", "3")]);
        let other = with(&[("c", "3"), ("a", "0"), ("b", "2"), ("a", "1")]);
        assert_eq!(one.digest(), other.digest());
        assert_ne!(one.digest(), with(&[("a", "1"), ("b", "2"), ("c", "3")]).digest());
        assert_ne!(one.digest(), with(&[("a", "1"), ("b", "2"), ("c", "3"), ("c", "4")]).digest());
        // Key and value do not run into each other.
        assert_ne!(with(&[("ab", "c")]).digest(), with(&[("a", "bc")]).digest());
        assert_eq!((other.get("a"), other.count), (Some("1"), 4));
        assert_eq!(other.get("d"), None);
    }

    #[test]
    fn a_copy_stays_as_it_was() {
        let mut state = with(&[("a", "1")]);
        let copy = state.clone();
        state.apply(write_entry(1, 1, "a", "2"));
        assert_eq!((copy.get("a"), state.get("a")), (Some("1"), Some("2")));
        assert_ne!(copy.digest(), state.digest());
    }

    fn transfer(state: &State, spoil: impl Fn(&mut Vec<u8>)) -> Result<State, Malformed> {
        let mut head = Vec::new();
        state.put_head(&mut head);
        let mut incoming = Incoming::new(&mut Input(&head), state.frontend())?;
        let (mut chunks, mut chunk) = (state.chunks(), Vec::new());
        while chunks.next_chunk(&mut chunk) {
            spoil(&mut chunk);
            incoming.chunk(&mut Input(&chunk))?;
            chunk.clear();
        }
        incoming.finish()
    }

    #[test]
    fn a_snapshot_is_the_state() {
        let value = |n| format!("{n:016x}{}", "x".repeat(34));
        let writes: Vec<_> = (0..20_000).map(|n| (format!("raftrig/{n}"), value(n))).collect();
        let state = with(&writes.iter().map(|(key, value)| (&**key, &**value)).collect::<Vec<_>>());
        let copy = transfer(&state, |_| ()).unwrap();
        assert_eq!((copy.count, copy.digest(), copy.applied), (20_000, state.digest(), state.applied));
        assert_eq!(copy.get("raftrig/19999"), Some(&*value(19_999)));
        assert_eq!(copy.requests.len(), 20_000);
        // The numbers have not come.
        let without = transfer(&state, |chunk| {
            if chunk[0] == NUMBERS {
                chunk.clear();
            }
        });
        assert!(without.is_err());
        // One byte of one value.
        let spoiled = transfer(&state, |chunk| *chunk.last_mut().unwrap() = b'y');
        assert!(spoiled.is_err());
    }

    #[test]
    fn the_common_state_has_the_digest_of_the_go_package_and_survives_a_snapshot() {
        let mut state = State::new(Frontend::Common);
        for index in 1..=1000_u64 {
            let value = (index % 990).to_le_bytes().repeat(index as usize % 7);
            state.apply(command_entry(1, index, index % 300, &value));
        }
        let copy = transfer(&state, |_| ()).unwrap();
        for state in [&state, &copy] {
            // kv.Map.Status().Digest() after the same commands.
            assert_eq!(state.digest_text(), "241ffac4a96c8dff4d85b35f1b5fc1d8");
            assert_eq!((state.applied_index(), state.count, state.size().keys), (1000, 1000, 300));
            assert_eq!((state.repeats(0, u64::MAX), state.repeats(2, 3)), (8, 2));
            assert_eq!((state.value(99), state.value(300)), (&9_u64.to_le_bytes().repeat(5)[..], &[][..]));
        }
        assert!(transfer(&state, |chunk| chunk.truncate(if chunk[0] == REPEATS { 0 } else { usize::MAX }))
            .is_err());
    }
}
