package raftrig.gateway;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;

/** The CPU time that --apply-us adds to each write. It is safe for concurrent use. */
final class Cost {
    /** A compiled round of arithmetic takes less than this, so the last ones barely overshoot. */
    private static final long ROUND_NS = 4;
    /** Reading the clock is a system call, which this keeps to a small share of the work. */
    private static final long MAX_ROUNDS = 4096;
    /** The writes of a JIT warm-up pay for at most one part in so many of the time. */
    private static final long WARMUP_PARTS = 20;

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final long perWriteNs;
    private final long startNs = System.nanoTime();
    /** When the next write of a JIT warm-up pays, since startNs. */
    private volatile long warmupDueNs;
    private long writes;
    private long cpuNs;
    /** Keeps the compiler from dropping the work. */
    private long result;

    Cost(int perWriteUs) {
        perWriteNs = perWriteUs * 1000L;
    }

    /**
     * Computes until this thread has used the CPU time of one write. Of a JIT warm-up's writes only some pay, so that
     * the compiler gets many requests, and still sees this work and the queues that form behind it.
     */
    void pay(long key) {
        long nowNs = System.nanoTime() - startNs;
        // A branch on the mark would be compiled out during the warm-up, and the first measured write would discard that code.
        if (nowNs < warmupDueNs * (key >>> Store.WARMUP_BIT & 1)) {
            return;
        }
        long began = threads.getCurrentThreadCpuTime();
        if (began < 0) {
            throw new IllegalStateException("--apply-us requires a platform thread, because a virtual one has no CPU clock");
        }
        long x = began;
        long spent = 0;
        for (; spent < perWriteNs; spent = threads.getCurrentThreadCpuTime() - began) {
            for (long rounds = Math.min((perWriteNs - spent) / ROUND_NS, MAX_ROUNDS); rounds > 0; rounds--) {
                x = (x ^ x >>> 29) * 0x9E3779B185EBCA87L;
            }
        }
        warmupDueNs = nowNs + WARMUP_PARTS * spent;
        synchronized (this) {
            writes++;
            cpuNs += spent;
            result = x;
        }
    }

    /** Adds the writes that have paid, and the CPU time that they took, to a StatusResponse. */
    synchronized void report(Encoder status) {
        status.number(22, writes).number(23, cpuNs);
    }
}
