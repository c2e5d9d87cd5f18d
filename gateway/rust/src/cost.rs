//! The CPU time that `--apply-us` adds to each write. A process has one state machine, and so one cost.

use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard};

/// A round of arithmetic takes less than this, so the last ones barely overshoot.
const ROUND_NS: u64 = 4;
/// Reading the clock is a system call, which this keeps to a small share of the work.
const MAX_ROUNDS: u64 = 4096;

static PER_WRITE_NS: AtomicU64 = AtomicU64::new(0);
static PAID: Mutex<Paid> = Mutex::new(Paid { writes: 0, cpu_ns: 0 });

/// The writes that have paid, and the CPU time that they took.
#[derive(Clone, Copy)]
pub(crate) struct Paid {
    pub writes: u64,
    pub cpu_ns: u64,
}

pub(crate) fn set(per_write_us: u64) {
    PER_WRITE_NS.store(per_write_us * 1000, Ordering::Relaxed);
}

pub(crate) fn paid() -> MutexGuard<'static, Paid> {
    PAID.lock().expect("the lock is not poisoned")
}

/// Computes until this thread has used the CPU time of the writes. A server calls it just before it
/// applies them, and without the state's lock, for which a status or a local read would wait.
pub fn pay<W>(writes: impl IntoIterator<Item = W>) {
    let per_write_ns = PER_WRITE_NS.load(Ordering::Relaxed);
    if per_write_ns == 0 {
        return;
    }
    let writes = writes.into_iter().count() as u64;
    let (due, began) = (writes * per_write_ns, thread_cpu_ns());
    let (mut spent, mut x) = (0, began);
    while spent < due {
        for _ in 0..((due - spent) / ROUND_NS).min(MAX_ROUNDS) {
            x = (x ^ x >> 29).wrapping_mul(0x9e37_79b1_85eb_ca87);
        }
        x = black_box(x);
        spent = thread_cpu_ns() - began;
    }
    let mut paid = paid();
    paid.writes += writes;
    paid.cpu_ns += spent;
}

fn thread_cpu_ns() -> u64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: it only writes the struct that it is given.
    let status = unsafe { libc::clock_gettime(libc::CLOCK_THREAD_CPUTIME_ID, &mut time) };
    assert_eq!(status, 0, "every Linux has this clock");
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}
