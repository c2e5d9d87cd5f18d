package raftrig.gateway;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.File;
import java.io.IOException;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Reads the counters of this JVM's compilers. Aeron's server also uses this file, so it depends only on the JDK. */
public final class Jit {
    /**
     * Totals since the start. compileMs is the JVM's own counter, which advances only when a compilation ends. cpuMs is
     * how long the compiler's threads ran, and runnableMs adds their waits for a CPU.
     */
    public record Counters(boolean optimizing, long compileMs, long cpuMs, long runnableMs) {}

    private record Times(long cpuNs, long waitNs) {}

    private static final String TASKS = "/proc/self/task";
    /** A fault run asks for the status many times per second. */
    private static final long CACHE_NS = 250_000_000;

    private final CompilationMXBean compiler = ManagementFactory.getCompilationMXBean(); // null with -Xint
    private final boolean optimizing = compiler != null && optimizes();
    private final Map<String, Times> compilers = new HashMap<>();
    private final Set<String> others = new HashSet<>();
    private long cpuNs;
    private long waitNs;
    private long readAtNs;
    private Counters last;

    public synchronized Counters read() {
        if (last == null || System.nanoTime() - readAtNs >= CACHE_NS) {
            readThreads();
            long compileMs = compiler != null && compiler.isCompilationTimeMonitoringSupported() ? compiler.getTotalCompilationTime() : 0;
            last = new Counters(optimizing, compileMs, cpuNs / 1_000_000, (cpuNs + waitNs) / 1_000_000);
            readAtNs = System.nanoTime();
        }
        return last;
    }

    private static boolean optimizes() {
        try {
            HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            return vm == null || !is(vm, "CompilationMode", "quick-only") && !is(vm, "NeverActAsServerClassMachine", "true")
                && (is(vm, "TieredCompilation", "false") || is(vm, "TieredStopAtLevel", "4"));
        } catch (IllegalArgumentException e) {
            return true; // not HotSpot
        }
    }

    private static boolean is(HotSpotDiagnosticMXBean vm, String option, String value) {
        return vm.getVMOption(option).getValue().equals(value);
    }

    private void readThreads() {
        String[] listed = new File(TASKS).list(); // null without a free file descriptor
        if (listed == null) {
            return;
        }
        Set<String> threads = new HashSet<>(Arrays.asList(listed));
        others.retainAll(threads);
        compilers.keySet().retainAll(threads);
        for (String thread : threads) {
            try {
                if (others.contains(thread) || !Files.readString(Path.of(TASKS, thread, "comm")).contains(" Compiler")) {
                    others.add(thread);
                    continue;
                }
                String[] stat = Files.readString(Path.of(TASKS, thread, "schedstat")).split(" ");
                Times now = new Times(Long.parseLong(stat[0]), Long.parseLong(stat[1]));
                Times before = compilers.getOrDefault(thread, new Times(0, 0));
                cpuNs += now.cpuNs() - before.cpuNs();
                waitNs += now.waitNs() - before.waitNs();
                compilers.put(thread, now);
            } catch (IOException e) {
                // The thread has ended, or the kernel keeps no scheduler statistics.
            }
        }
    }
}
