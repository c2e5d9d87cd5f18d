package raftrig.aeron;

import java.util.function.Supplier;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SleepingIdleStrategy;

/** What an agent does when it finds no work. Each agent needs one of its own. */
final class Idle {
    /** As a sleep time, selects Aeron's default strategy. */
    static final long BACKOFF = 0;

    private Idle() {}

    /** Spins, which needs a core per thread, or sleeps. For BACKOFF it returns null, which leaves the choice to Aeron. */
    static Supplier<IdleStrategy> of(boolean spin, long sleepNs) {
        if (!spin && sleepNs == BACKOFF) {
            return null;
        }
        return spin ? () -> BusySpinIdleStrategy.INSTANCE : () -> new SleepingIdleStrategy(sleepNs);
    }
}
