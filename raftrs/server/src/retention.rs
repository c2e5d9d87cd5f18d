//! When snapshots are due and how long the log grows, by the rule of the Go servers
//! (gateway/serve/loglimit.go). The library leaves both to the application.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use gateway::state::Size;

use crate::cli::Tuning;
use crate::log::Log;

/// Above this many keys, the number of entries between snapshots grows in proportion.
const KEYS_PER_THRESHOLD: f64 = (1 << 18) as f64;
/// A hold ends when its follower has had the snapshot, but made no progress, for this long.
const HOLD_IDLE: Duration = Duration::from_secs(30);

#[derive(Default)]
pub struct Retention {
    /// The index of the newest snapshot. In memory, it only marks what may be compacted.
    pub snapshot: u64,
    /// The bytes of the entries that were applied since the last snapshot began.
    pub unsaved_bytes: usize,
    holds: HashMap<u64, Hold>,
    /// The share of an interval by which the first snapshot comes early.
    head_start: f64,
}

/// Keeps the log for a follower that catches up from a snapshot, which would otherwise need another.
struct Hold {
    /// The follower needs the entries after this one.
    index: u64,
    /// Its last progress; `None` during the transfer.
    active: Option<Instant>,
}

impl Retention {
    pub fn new(head_start: f64) -> Self {
        Self { head_start, ..Self::default() }
    }

    pub fn snapshot_began(&mut self) {
        (self.unsaved_bytes, self.head_start) = (0, 0.0);
    }

    pub fn snapshot_due(&self, tuning: &Tuning, applied: u64, state: Size) -> bool {
        let entries = tuning.snapshot_every as f64 * (state.keys as f64 / KEYS_PER_THRESHOLD).max(1.0);
        let (bytes, share) = (tuning.log_bytes.max(state.bytes) as f64, 1.0 - self.head_start);
        (applied - self.snapshot) as f64 >= share * entries || self.unsaved_bytes as f64 >= share * bytes
    }

    pub fn sending(&mut self, peer: u64, index: u64) {
        self.holds.insert(peer, Hold { index, active: None });
    }

    pub fn sent(&mut self, peer: u64, arrived: bool) {
        match self.holds.get_mut(&peer) {
            Some(hold) if arrived => hold.active = Some(Instant::now()),
            _ => _ = self.holds.remove(&peer),
        }
    }

    /// Moves the holds with their followers. `matched` reports how far a follower's log reaches,
    /// unless this node no longer replicates to it.
    pub fn follow(&mut self, matched: impl Fn(u64) -> Option<u64>) {
        self.holds.retain(|&peer, hold| {
            let Some(matched) = matched(peer) else { return false };
            if matched > hold.index {
                *hold = Hold { index: matched, active: Some(Instant::now()) };
            }
            hold.active.is_none_or(|since| since.elapsed() < HOLD_IDLE)
        });
    }

    /// Removes up to `most` entries that exceed the limits.
    pub fn compact(&mut self, tuning: &Tuning, log: &mut Log, state: Size, most: usize) {
        let room = log.bytes() <= (8 * tuning.log_bytes).max(2 * state.bytes);
        self.holds.retain(|_, hold| room && (hold.active.is_none() || hold.index < log.applied));
        let end = self.holds.values().map(|hold| hold.index).fold(self.snapshot, u64::min);
        for _ in 0..most {
            if log.first() > end
                || (log.applied - log.first() < tuning.keep && log.bytes() <= tuning.log_bytes)
            {
                return;
            }
            log.remove_first();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::tests::options;
    use crate::log::tests::entries;

    #[test]
    fn nodes_take_turns() {
        for (id, first) in [(1, 100), (2, 67), (3, 34), (4, 100)] {
            let mut options = options("--snapshot-every 100");
            (options.common.id, options.common.voters) = (id, 3);
            let due =
                |r: &Retention| (0..1000).find(|&at| r.snapshot_due(&options.tuning, at, Size::default()));
            let mut retention = Retention::new(options.snapshot_head_start());
            assert_eq!(due(&retention), Some(first), "node {id}");
            retention.snapshot_began();
            assert_eq!(due(&retention), Some(100), "node {id}");
        }
    }

    #[test]
    fn the_log_is_held_for_a_snapshots_receiver_within_a_limit() {
        let (mut tuning, mut log) = (options("--keep 10").tuning, Log::default());
        log.append(entries(1, 1..=100));
        log.applied = 100;
        let mut retention = Retention { snapshot: 95, ..Retention::default() };
        retention.sending(2, 20);
        for (matched, log_bytes, first) in [(0, 9999, 21), (30, 9999, 31), (100, 9999, 91), (100, 1, 96)] {
            tuning.log_bytes = log_bytes;
            retention.follow(|_| Some(matched));
            retention.compact(&tuning, &mut log, Size::default(), usize::MAX);
            assert_eq!(log.first(), first, "matched {matched}");
        }
        retention.sending(2, 95);
        retention.snapshot = 100;
        retention.compact(&tuning, &mut log, Size::default(), usize::MAX);
        assert_eq!(log.first(), 101, "a hold exceeded its limit");
    }
}
