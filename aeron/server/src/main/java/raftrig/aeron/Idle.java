package raftrig.aeron;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SleepingIdleStrategy;

/** What an agent does when it finds no work. Each agent needs one of its own. */
final class Idle {
    /** As a sleep time, selects Aeron's default strategy. */
    static final long BACKOFF = 0;
    static final long LIMIT_NS = 100_000_000;
    private static final long DEFAULT_MAX_NS = 300_000;

    private Idle() {}

    /** Reads --max-idle-ns. Without it, only the default sleep grows, and only if grows is set. */
    static long maxNs(Flags f, long sleepNs, boolean grows) {
        if (f.isSet("max-idle-ns")) {
            return Math.max(sleepNs, f.number("max-idle-ns", 1, LIMIT_NS));
        }
        return grows && !f.isSet("idle-ns") ? DEFAULT_MAX_NS : sleepNs;
    }

    /** Spins, which needs a core per thread, or sleeps. For BACKOFF it returns null, which leaves the choice to Aeron. */
    static Supplier<IdleStrategy> of(boolean spin, long sleepNs, long maxNs) {
        if (spin) {
            return () -> BusySpinIdleStrategy.INSTANCE;
        }
        if (sleepNs == BACKOFF) {
            return null;
        }
        return () -> maxNs > sleepNs ? new Doubling(sleepNs, maxNs) : new SleepingIdleStrategy(sleepNs);
    }

    /** Aeron's backoff without its spins and yields, each of which would poll all sockets on a core that others need. */
    private static final class Doubling implements IdleStrategy {
        private final long firstNs;
        private final long maxNs;
        private long nextNs;

        Doubling(long firstNs, long maxNs) {
            this.firstNs = firstNs;
            this.maxNs = maxNs;
            reset();
        }

        @Override
        public void idle(int work) {
            if (work > 0) {
                reset();
            } else {
                idle();
            }
        }

        @Override
        public void idle() {
            LockSupport.parkNanos(nextNs);
            nextNs = Math.min(2 * nextNs, maxNs);
        }

        @Override
        public void reset() {
            nextNs = firstNs;
        }
    }
}
