package raftrig.aeron;

import io.aeron.driver.ThreadingMode;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Chooses idle strategies and threading for a process's share of the CPUs: every spinning thread needs its own. */
final class Cores {
    /** Physical cores. A node with shared threading runs four threads: driver, archive, consensus module and service. */
    private static final int SHARED = 4;
    /** Hardware threads. Dedicated threading gives driver and archive three threads each. */
    private static final int DEDICATED = 8;
    private static final String CPU = "/sys/devices/system/cpu/cpu";
    private static final Path SMT = Path.of("/sys/devices/system/cpu/smt/active");

    private Cores() {}

    /** The hardware threads of each physical core on this host. */
    static int threadsPerCore() {
        try (BufferedReader in = Files.newBufferedReader(SMT)) {
            return "1".equals(in.readLine()) ? 2 : 1;
        } catch (IOException e) {
            return 1; // the kernel has no support for SMT
        }
    }

    /** The CPUs of each physical core of this host; none if that is unknown. */
    static List<List<Integer>> ofHost() {
        Map<String, List<Integer>> cores = new LinkedHashMap<>();
        for (int cpu = 0; Files.exists(Path.of(CPU + cpu)); cpu++) {
            try (BufferedReader in = Files.newBufferedReader(Path.of(CPU + cpu, "topology/thread_siblings_list"))) {
                cores.computeIfAbsent(in.readLine(), siblings -> new ArrayList<>()).add(cpu);
            } catch (IOException e) {
                // The CPU is offline.
            }
        }
        return List.copyOf(cores.values());
    }

    /** Whether a node spins. That also requires large socket buffers. */
    static boolean spin(long cores, boolean largeBuffers) {
        return cores >= SHARED && largeBuffers;
    }

    static ThreadingMode threading(long cores, int threadsPerCore) {
        return cores * threadsPerCore >= DEDICATED ? ThreadingMode.DEDICATED : ThreadingMode.SHARED;
    }

    /** The client's driver spins on one or three CPUs, and leaves the others to the lanes. */
    static Driver.Profile profile(long cores, int threadsPerCore, boolean largeBuffers) {
        if (!spin(cores, largeBuffers)) {
            return Driver.Profile.LAPTOP;
        }
        return cores * threadsPerCore >= DEDICATED ? Driver.Profile.LOW_LATENCY : Driver.Profile.SHARED_SPIN;
    }
}
