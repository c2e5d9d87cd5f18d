package raftrig.aeron;

import io.aeron.driver.ThreadingMode;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * What a node's flags say, checked.
 *
 * @param node            this node's number, from 1
 * @param hosts           the nodes' addresses; node i is hosts[i - 1]
 * @param basePort        first port of node 1's block
 * @param dir             the node's directory, in memory
 * @param durable         what acknowledged requests survive
 * @param data            directory of the recorded log, terms and votes; dir when they are in memory
 * @param profile         whether settings that no flag names are Aeron's defaults
 * @param spin            whether every thread spins
 * @param idleNs          sleep of a thread that finds no work, in nanoseconds; Idle.BACKOFF for Aeron's default
 * @param maxIdleNs       up to which that sleep doubles
 * @param appointedLeader the only node that may lead; 0 for an election
 * @param mtu             bytes, of log and ingress
 * @param termLength      bytes, of the log
 * @param logSpace        bytes for the recorded log that have to be free at start
 * @param threading       threads of the media driver, and of the archive
 * @param pinCpus         the CPU of each Pins.Role; empty if no thread is pinned
 * @param electionTimeoutNs silence of the leader after which a follower stands for election at the earliest
 */
record NodeSettings(int node, List<String> hosts, int basePort, Path dir, Durable durable, Path data,
    Profile profile, boolean spin, long idleNs, long maxIdleNs, int appointedLeader, int mtu, int termLength, long logSpace,
    ThreadingMode threading, List<Integer> pinCpus, long electionTimeoutNs, long sessionTimeoutNs, int maxSessions) {

    /** What acknowledged requests survive: nothing, the end of all processes, a loss of power. */
    enum Durable { MEMORY, WRITTEN, SYNCED }

    /** Aeron's defaults, or the departures that the README lists. */
    enum Profile { STOCK, TUNED }

    static final String SHM = "/dev/shm/raftrig-aeron";
    private static final int TERM_MIN = 64 << 10;
    /** aeron-go clients take no longer ones. */
    private static final int TERM_MAX = 512 << 20;

    /** The flags of a node. */
    static Flags flags() {
        return new Flags()
            .flag("id", null, "this node's number, from 1")
            .flag("peers", null, "the nodes' addresses in order, with commas")
            .flag("addr", "", "this node's address, when it is not the one in --peers")
            .flag("base-port", "9000", "first port of node 1's block of 100; node 2 has the next block")
            .flag("dir", "", "the node's directory, in memory; by default " + SHM + "/nodeN")
            .flag("durable", "memory", "durability: memory, written (no fsync, survives a crash of all"
                + " processes), synced (fsync, survives a power failure)")
            .flag("data", "", "directory of the recorded log, terms and votes, with --durable written and synced")
            .flag("profile", "tuned", "stock (Aeron's timers, threading, idle strategies and term length) or tuned;"
                + " explicit flags take precedence")
            .toggle("spin", "1 makes every thread spin, which requires a core for each")
            .flag("cores", "1", "physical cores of this node; without --spin, 4 or more spin, with dedicated threads"
                + " if they have 8 hardware threads")
            .flag("idle-ns", "50000", "sleep of a thread that finds no work, in ns; 0 for Aeron's backoff")
            .flag("max-idle-ns", "", "that sleep doubles up to this; by default 300000 with invoker threading and"
                + " without --idle-ns")
            .flag("threading", "", "threads of driver and archive: invoker (the consensus module's), shared,"
                + " shared-network, dedicated; by default invoker, with --spin 1 dedicated")
            .flag("pin-cpus", "none", Pins.HELP)
            .flag("mtu", "1408", "largest datagram of log and ingress, in bytes: a multiple of 32")
            .flag("term-length", "16m", "term of the log, a power of two from 64k to 512m")
            .flag("log-space", "512m", "free space required for the recorded log at start")
            .flag("appointed-leader", "0", "the only node that may lead; removes failover")
            .flag("election-timeout", "2s", "minimum time without a heartbeat before a follower starts an election")
            .flag("session-timeout-ms", "10000", "idle time after which a session is closed")
            .flag("max-sessions", "1000", "maximum number of concurrent sessions");
    }

    static NodeSettings parse(List<String> args) {
        Flags f = flags().parse(args);
        List<String> hosts = List.of(f.text("peers").split(",", -1));
        for (String host : hosts) {
            if (host.isBlank() || host.contains("|") || new HashSet<>(hosts).size() != hosts.size()) {
                throw new UsageException("--peers %s: expected the address of each node once, with commas", f.text("peers"));
            }
        }
        int node = (int) f.number("id", 1, hosts.size());
        if (f.isSet("addr") && !f.text("addr").equals(hosts.get(node - 1))) {
            throw new UsageException("--addr %s: --peers has %s for node %d", f.text("addr"), hosts.get(node - 1), node);
        }
        int basePort = (int) f.number("base-port", 1, 65_536 - (long) Ports.BLOCK * hosts.size());
        Path dir = Path.of(f.isSet("dir") ? f.text("dir") : SHM + "/node" + node).toAbsolutePath().normalize();
        Durable durable = f.oneOf("durable", Durable.class);
        Path data = dir;
        if (f.isSet("data") == (durable == Durable.MEMORY)) {
            throw new UsageException("--data %s: a directory with --durable written and synced, none with memory",
                f.text("data"));
        }
        if (durable != Durable.MEMORY) {
            data = Path.of(f.text("data")).toAbsolutePath().normalize();
            if (data.startsWith(dir) || dir.startsWith(data)) {
                throw new UsageException("--data %s: expected one beside --dir %s", data, dir);
            }
        }

        Profile profile = f.oneOf("profile", Profile.class);
        boolean stock = profile == Profile.STOCK;
        if (stock) {
            f.standard("term-length", "64m").standard("election-timeout", "10s");
        }
        long term = f.bytes("term-length", TERM_MIN, TERM_MAX);
        if (Long.bitCount(term) != 1) {
            throw new UsageException("--term-length %s: expected a power of two", f.text("term-length"));
        }
        long cores = f.number("cores", 1, 1 << 16);
        boolean spin = f.isSet("spin") ? f.toggled("spin") : !stock && Cores.spin(cores, SocketBuffers.large());
        ThreadingMode threading = spin || stock && !f.isSet("spin")
            ? ThreadingMode.DEDICATED : ThreadingMode.INVOKER;
        if (spin && !f.isSet("spin")) {
            threading = Cores.threading(cores, Cores.threadsPerCore());
        }
        if (f.isSet("threading")) {
            threading = f.oneOf("threading", ThreadingMode.class);
        }
        long idleNs = stock && !f.isSet("spin") && !f.isSet("idle-ns") ? Idle.BACKOFF : f.number("idle-ns", 0, Idle.LIMIT_NS);
        return new NodeSettings(node, hosts, basePort, dir, durable, data, profile, spin,
            idleNs, Idle.maxNs(f, idleNs, threading == ThreadingMode.INVOKER),
            (int) f.number("appointed-leader", 0, hosts.size()), Mtu.of(f, term),
            (int) term, f.bytes("log-space", 0, 1L << 50), threading,
            Pins.parse(f, Pins.NODE, spin && threading == ThreadingMode.DEDICATED),
            f.time("election-timeout", 100, 60_000),
            ms(f, "session-timeout-ms", 100, 3_600_000), (int) f.number("max-sessions", 1, 1000));
    }

    private static long ms(Flags f, String name, long min, long max) {
        return TimeUnit.MILLISECONDS.toNanos(f.number(name, min, max));
    }

    /** The values in force by the names of the flags that can change a figure. */
    Map<String, String> inForce() {
        Map<String, Object> values = Map.ofEntries(
            Map.entry("spin", spin ? 1 : 0),
            Map.entry("profile", profile.name().toLowerCase(Locale.ROOT)),
            Map.entry("idle-ns", idleNs == Idle.BACKOFF ? "backoff" : idleNs),
            Map.entry("max-idle-ns", idleNs == Idle.BACKOFF ? "backoff" : maxIdleNs),
            Map.entry("threading", threading.name().toLowerCase(Locale.ROOT).replace('_', '-')),
            Map.entry("pin-cpus", Pins.text(pinCpus)),
            Map.entry("mtu", mtu),
            Map.entry("term-length", Flags.size(termLength)),
            Map.entry("appointed-leader", appointedLeader),
            Map.entry("election-timeout", Flags.time(electionTimeoutNs)),
            Map.entry("session-timeout-ms", TimeUnit.NANOSECONDS.toMillis(sessionTimeoutNs)),
            Map.entry("max-sessions", maxSessions));
        return values.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, e -> e.getValue().toString()));
    }

    /** This node's address. */
    String host() {
        return hosts.get(node - 1);
    }

    int port(int offset) {
        return Ports.port(basePort, node, offset);
    }
}
