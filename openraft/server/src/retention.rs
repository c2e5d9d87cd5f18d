//! When the log is compacted.
//!
//! The library purges by entry count alone, and also while it sends a snapshot. A follower
//! whose transfer outlasts the retained log then needs the next snapshot, and never catches
//! up. The rules here bound the log in bytes, and keep the entries after a snapshot until
//! its receiver has caught up.

// The log is halved above --log-mib, or on disk above the state's size if that is larger. For a
// snapshot's receiver, the purges keep up to 1.25 times the larger of the two.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard};

/// The rules. `Default` is for tests.
#[derive(Default)]
pub struct Retention {
    /// Entries kept behind a snapshot; `None` leaves that rule to the library.
    pub keep: Option<u64>,
    /// The minimum number of entries that `keep` purges at once.
    pub batch: u64,
    pub log_bytes: usize,
    /// Snapshots are written to disk, so their cost grows with the state.
    pub on_disk: bool,
    /// The library's interval between snapshots, in entries.
    pub snapshot_every: u64,
    /// The share of an interval by which the first snapshot comes early.
    pub head_start: f64,
    pub holds: Holds,
    /// The entries below this index must go because the log is too large.
    pub overdue: AtomicU64,
}

/// For each follower that was sent a snapshot and has not caught up, the last index that
/// it does not need from the log.
#[derive(Default)]
pub struct Holds(Mutex<BTreeMap<u64, u64>>);

/// What the rules depend on.
#[derive(Clone, Default)]
pub struct Log {
    pub first: u64,
    pub middle: u64,
    pub last: u64,
    /// `last` at the previous call. A follower that has reached it has caught up.
    pub last_before: u64,
    pub bytes: usize,
    pub snapshot: Option<u64>,
    pub state_bytes: usize,
    /// Each follower's last matching index; empty unless this node leads.
    pub matched: BTreeMap<u64, Option<u64>>,
}

#[derive(Debug, Default, PartialEq)]
pub struct Plan {
    pub snapshot: bool,
    /// The last index to purge.
    pub purge: Option<u64>,
}

impl Retention {
    /// Keeps the entries after `index`, where the snapshot for `node` ends.
    pub fn hold(&self, node: u64, index: u64) {
        self.holds().insert(node, index);
    }

    /// Whether keeping this entry for a follower would exceed the bound in bytes.
    #[cfg(not(feature = "v09"))]
    pub fn is_overdue(&self, index: u64) -> bool {
        index < self.overdue.load(Ordering::Relaxed)
    }

    pub fn plan(&self, log: &Log) -> Plan {
        let floor = self.floor(log).unwrap_or(u64::MAX);
        let by_count = self.keep.and_then(|keep| log.snapshot?.checked_sub(keep));
        let by_count = by_count.filter(|upto| upto + 1 >= log.first + self.batch);
        let limit = if self.on_disk { self.log_bytes.max(log.state_bytes) } else { self.log_bytes };
        // Each rule counts from its last use, so only the first needs the head start.
        let share = 1.0 - self.head_start;
        let limit = if log.first == 0 { (share * limit as f64) as usize } else { limit };
        let early =
            share < 1.0 && log.snapshot.is_none() && log.last as f64 >= share * self.snapshot_every as f64;
        let by_size = (log.bytes > limit).then_some(log.middle);
        let wanted = by_count.max(by_size).map(|upto| upto.min(floor));
        let purge = wanted.min(log.snapshot).filter(|&upto| upto >= log.first);
        self.overdue.store(by_size.and(purge).unwrap_or(0), Ordering::Relaxed);
        Plan { snapshot: early || wanted > log.snapshot, purge }
    }

    /// Releases the holds that have ended, and returns the lowest remaining one.
    fn floor(&self, log: &Log) -> Option<u64> {
        // More would not help: a follower catches up only if it receives faster than the log grows.
        let limit = self.log_bytes.max(log.state_bytes) / 4 * 5;
        let entry_bytes = log.bytes / (log.last.saturating_sub(log.first) + 1) as usize;
        let mut holds = self.holds();
        holds.retain(|node, index| {
            let Some(&matched) = log.matched.get(node) else { return false };
            if matched >= Some(log.last_before.max(*index)) {
                return false;
            }
            *index = matched.unwrap_or(0).max(*index);
            let fits = log.last.saturating_sub(*index) as usize * entry_bytes <= limit;
            if !fits {
                let mib = limit >> 20;
                eprintln!(
                    "node {node} is over {mib} MiB behind and will need another snapshot; see --log-mib"
                );
            }
            fits
        });
        holds.values().copied().min()
    }

    fn holds(&self) -> MutexGuard<'_, BTreeMap<u64, u64>> {
        self.holds.0.lock().expect("the lock is not poisoned")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules() -> Retention {
        Retention { keep: Some(100), batch: 10, log_bytes: 100_000, ..Retention::default() }
    }

    /// Entries of 10 bytes, a snapshot at the end, and node 4 at `matched`.
    fn log(first: u64, last: u64, matched: Option<u64>) -> Log {
        Log {
            first,
            middle: (first + last) / 2,
            last,
            last_before: last - 50,
            bytes: 10 * (last - first + 1) as usize,
            snapshot: Some(last),
            state_bytes: 0,
            matched: BTreeMap::from([(4, matched)]),
        }
    }

    #[test]
    fn the_log_is_kept_until_the_receiver_of_a_snapshot_has_caught_up() {
        let rules = rules();
        assert_eq!(rules.plan(&log(1, 1000, None)).purge, Some(900));
        rules.hold(4, 1000);
        assert_eq!(rules.plan(&log(901, 5000, None)).purge, Some(1000));
        assert_eq!(rules.plan(&log(1001, 6000, None)).purge, None);
        assert_eq!(rules.plan(&log(1001, 7000, Some(3000))).purge, Some(3000), "installed, but behind");
        assert_eq!(rules.plan(&log(3001, 8000, Some(7950))).purge, Some(7900));
        assert_eq!(rules.plan(&log(7901, 9000, Some(7950))).purge, Some(8900), "the hold has ended");
    }

    #[test]
    fn a_hold_is_bounded_in_bytes_and_ends_with_the_membership() {
        let rules = rules();
        rules.hold(4, 1000);
        assert_eq!(rules.plan(&log(1001, 13_000, None)), Plan::default(), "above log_bytes, but held");
        assert_eq!(rules.plan(&Log { state_bytes: 240_000, ..log(1001, 30_000, None) }).purge, None);
        // A follower that advances more slowly than the log is no exception.
        assert_eq!(rules.plan(&log(1001, 30_000, Some(2000))).purge, Some(29_900));
        rules.hold(5, 1000);
        assert_eq!(rules.plan(&log(1001, 2000, None)).purge, Some(1900));
    }

    #[test]
    fn only_the_first_snapshot_has_a_head_start() {
        let fresh = |last| Log { snapshot: None, ..log(0, last, None) };
        let by_count = Retention { snapshot_every: 1000, head_start: 0.25, ..rules() };
        assert!(!by_count.plan(&fresh(749)).snapshot);
        assert!(by_count.plan(&fresh(750)).snapshot);
        assert!(!by_count.plan(&Log { snapshot: Some(750), ..fresh(1600) }).snapshot);
        let by_size = Retention { snapshot_every: u64::MAX, keep: None, ..by_count };
        assert!(!by_size.plan(&fresh(7400)).snapshot);
        assert!(by_size.plan(&fresh(7600)).snapshot);
        assert_eq!(by_size.plan(&log(3801, 13_000, None)), Plan::default());
    }

    #[test]
    fn a_large_log_is_halved_with_one_snapshot() {
        let mut rules = Retention { keep: None, ..rules() };
        assert_eq!(rules.plan(&log(1, 9000, None)), Plan::default());
        let large = log(1, 20_001, None);
        assert_eq!(
            rules.plan(&Log { snapshot: None, ..large.clone() }),
            Plan { snapshot: true, purge: None }
        );
        assert_eq!(rules.plan(&large), Plan { snapshot: false, purge: Some(10_001) });
        rules.on_disk = true;
        assert_eq!(rules.plan(&Log { state_bytes: 300_000, ..large }), Plan::default());
    }
}
