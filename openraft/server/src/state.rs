//! The state machine with what openraft keeps in it, for either front end.

use std::ops::Deref;

use gateway::kv::KvMap;
use gateway::state::{self, Size};
use openraft::{EntryPayload, LogIdOptionExt};

use crate::cli::Frontend;
use crate::codec::{self, Input, Malformed};
use crate::textmap::{TextMap, number_of};
use crate::types::{Entry, LogId, SnapshotMeta, StoredMembership};
use crate::write::Write;

/// The state at one index of the log.
#[derive(Clone)]
pub struct State {
    pub applied: Option<LogId>,
    pub membership: StoredMembership,
    pub contents: state::State<Map>,
}

impl Deref for State {
    type Target = state::State<Map>;

    fn deref(&self) -> &Self::Target {
        &self.contents
    }
}

#[derive(Clone)]
pub enum Map {
    Text(TextMap),
    Kv(KvMap<Write>),
}

impl Map {
    pub fn new(frontend: Frontend) -> Self {
        match frontend {
            Frontend::Native => Self::Text(TextMap::default()),
            Frontend::Common => Self::Kv(KvMap::default()),
        }
    }
}

impl state::Map for Map {
    type Write = Write;

    fn size(&self) -> Size {
        match self {
            Self::Text(map) => map.size,
            Self::Kv(map) => map.size,
        }
    }

    fn sum(&self) -> u64 {
        match self {
            Self::Text(map) => map.sum,
            Self::Kv(map) => map.sum,
        }
    }

    fn writes(&self) -> Box<dyn Iterator<Item = &Write> + Send + Sync + '_> {
        match self {
            Self::Text(map) => Box::new(map.writes()),
            Self::Kv(map) => map.writes(),
        }
    }

    fn put_write(out: &mut Vec<u8>, write: &Write) {
        codec::put_write(out, write);
    }

    fn take_write(&mut self, input: &mut Input) -> Result<(), Malformed> {
        match self {
            Self::Text(map) => codec::write(input).map(|write| map.put(write)),
            Self::Kv(map) => map.take_write(input),
        }
    }

    fn kv(&self) -> Option<&KvMap<Write>> {
        match self {
            Self::Text(_) => None,
            Self::Kv(map) => Some(map),
        }
    }

    fn kv_mut(&mut self) -> Option<&mut KvMap<Write>> {
        match self {
            Self::Text(_) => None,
            Self::Kv(map) => Some(map),
        }
    }
}

impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "state of {} keys at {:?}", self.size().keys, self.applied)
    }
}

impl State {
    pub fn new(frontend: Frontend) -> Self {
        let contents = state::State::new(Map::new(frontend));
        Self { applied: None, membership: StoredMembership::default(), contents }
    }

    /// The state of a snapshot.
    pub fn restored(meta: SnapshotMeta, contents: state::State<Map>) -> Self {
        Self { applied: meta.last_log_id, membership: meta.last_membership, contents }
    }

    pub fn frontend(&self) -> Frontend {
        match self.map {
            Map::Text(_) => Frontend::Native,
            Map::Kv(_) => Frontend::Common,
        }
    }

    pub fn apply(&mut self, entry: Entry) {
        self.applied = Some(entry.log_id);
        match (entry.payload, self.frontend()) {
            (EntryPayload::Blank, _) => {}
            (EntryPayload::Normal(command), Frontend::Common) => {
                self.contents.apply_command(entry.log_id.index, command);
            }
            (EntryPayload::Normal(write), Frontend::Native) => {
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
        if let Map::Text(map) = &mut self.contents.map {
            map.put(write);
        }
    }

    /// Notes that a write was applied.
    pub fn number(&mut self, write: &Write) {
        self.contents.count += 1;
        if let Some(number) = number_of(write.key(), write.value()) {
            self.contents.requests.add(number);
        }
    }

    /// The value of a key of the native front end.
    pub fn get(&self, key: &str) -> Option<&str> {
        match &self.map {
            Map::Text(map) => map.get(key),
            Map::Kv(_) => None,
        }
    }

    /// The applied index in a status. The common front end reports that of the last command.
    pub fn applied_index(&self) -> u64 {
        match self.map {
            Map::Text(_) => self.applied.index().unwrap_or(0),
            Map::Kv(_) => self.last_command(),
        }
    }

    /// The state as a snapshot names it.
    pub fn meta(&self) -> SnapshotMeta {
        crate::release::snapshot_meta(self.applied, self.membership.clone())
    }

    /// Writes what precedes the chunks of a snapshot.
    pub fn put_head(&self, out: &mut Vec<u8>) {
        codec::put_meta(out, &self.meta());
        self.contents.put_head(out);
    }
}

/// A state that arrives in chunks.
pub struct Incoming(SnapshotMeta, state::Incoming<Map>);

impl Incoming {
    pub fn new(head: &mut Input, frontend: Frontend) -> Result<Self, Malformed> {
        Ok(Self(codec::meta(head)?, state::Incoming::new(head, Map::new(frontend))?))
    }

    pub fn chunk(&mut self, input: &mut Input) -> Result<(), Malformed> {
        self.1.chunk(input)
    }

    pub fn finish(self) -> Result<State, Malformed> {
        Ok(State::restored(self.0, self.1.finish()?))
    }
}

/// Spends `--apply-us` on each write among the entries.
pub fn pay<'a>(entries: impl IntoIterator<Item = &'a Entry>) {
    gateway::cost::pay(entries.into_iter().filter(|entry| matches!(entry.payload, EntryPayload::Normal(_))));
}

#[cfg(test)]
mod tests {
    use gateway::state::{NUMBERS, REPEATS};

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
        assert!(
            transfer(&state, |chunk| chunk.truncate(if chunk[0] == REPEATS { 0 } else { usize::MAX }))
                .is_err()
        );
    }
}
