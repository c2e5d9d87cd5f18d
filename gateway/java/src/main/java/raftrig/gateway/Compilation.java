package raftrig.gateway;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Logs the seconds in which the JIT compiler was busy, which can explain a slow second of a run. */
final class Compilation {
    /** A second is quiet if compilation takes less than this CPU time. */
    static final long BUSY_MS = 20;

    private long totalMs;
    private long count;
    private boolean quiet;

    static void watch(Store store) throws InterruptedException {
        Jit jit = new Jit();
        for (Compilation seen = new Compilation();;) {
            Thread.sleep(1000);
            String line = seen.second(jit.read().cpuMs(), store.status().count());
            if (line != null) {
                System.out.println(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + line);
            }
        }
    }

    /** Takes the totals after another second, and returns a line or null. An idle second does not count as quiet. */
    String second(long newTotalMs, long newCount) {
        long ms = newTotalMs - totalMs;
        long writes = newCount - count;
        totalMs = newTotalMs;
        count = newCount;
        if (ms < BUSY_MS && (quiet || writes == 0)) {
            return null;
        }
        quiet = ms < BUSY_MS;
        return "JIT " + (quiet ? "quiet" : "busy") + ": " + ms + " ms of compilation and " + writes + " writes in the last second";
    }
}
