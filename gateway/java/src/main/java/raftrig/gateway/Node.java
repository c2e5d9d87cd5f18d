package raftrig.gateway;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import raftrig.gateway.Flags.Flag;

/** What an adapter needs to know and to call, whatever its library: the command line, the store and the front end. */
public final class Node {
    /** What an acknowledged write survives. */
    public enum Durable {
        /** Nothing: {@link #directory} is in memory, and empty at each start. */
        MEMORY,
        /** A crash of the process. */
        WRITTEN,
        /** A power failure. */
        SYNCED
    }

    /** Flags that say where a node is, and not how it works. They are no settings. */
    private static final List<String> PLACE =
        List.of("id", "addr", "port", "raft-port", "peers", "voters", "data", "memory", "durable", "cores");

    private final String product;
    private final int id;
    private final InetSocketAddress clientAddress;
    private final SortedMap<Integer, Peer> peers;
    private final SortedMap<Integer, Peer> founders;
    private final Durable durable;
    private final boolean stock;
    private final Duration electionTimeout;
    private final int snapshotEntries;
    private final long logBytes;
    private final String logLevel;
    private final Path home;
    private final Store store;
    private final Map<String, String> settings = new ConcurrentSkipListMap<>();
    private volatile Runnable onLeadership = () -> {};

    Node(Library library, Flags f, List<String> args) throws IOException {
        Flag<Integer> idFlag = f.number("id", 1, 1, 1, 99, "this node's number");
        Flag<String> addr = f.text("addr", "this node's address, the only one that it listens on");
        Flag<Integer> port = f.number("port", 0, 0, 1, 65535, "the port for clients; required");
        Flag<Integer> raftPort = f.number("raft-port", 0, 0, 1, 65535, "the Raft port of --peers that have none");
        Flag<String> peersFlag = f.text("peers", "all nodes in order, as host:port,...; 1=host:port,... numbers them");
        Flag<Integer> voters = f.number("voters", 0, 0, 0, 99, "nodes 1 to N form the cluster and the others are spares; 0 for all");
        Flag<String> durableFlag = f.choice("durable", "memory", "memory", List.of("memory", "written", "synced"),
            "memory; written (no fsync, survives a process crash); synced (fsync)");
        Flag<String> data = f.text("data", "the node's directory, with --durable written and synced");
        Flag<String> memory = f.text("memory", "a directory on a tmpfs, with --durable memory");
        Flag<String> profile = f.choice("profile", "tuned", "tuned", List.of("stock", "tuned"), "stock (the library's defaults) or tuned");
        Flag<Duration> election = f.duration("election-timeout", library.stockElectionTimeout(), Duration.ofSeconds(2),
            Duration.ofMillis(100), Duration.ofMinutes(1), "minimum time without a heartbeat before a node starts an election");
        Flag<Integer> snapshots = f.number("snapshot-threshold", 0, 1 << 17, 0, Integer.MAX_VALUE,
            "entries between snapshots; grows in proportion above 262144 keys; 0 leaves snapshots to the library");
        Flag<Integer> logMiB = f.number("log-mib", 128, 128, 1, 1 << 16,
            "MiB of entries (or the size of the state, if larger) after which a snapshot is due before --snapshot-threshold");
        Flag<String> level = f.choice("log-level", "warn", "warn", List.of("off", "error", "warn", "info", "debug"), "of the library's messages");
        Flag<Integer> applyUs = f.number("apply-us", 0, 0, 0, 1_000_000, "microseconds of CPU time that the state machine spends on each write");
        f.choice("frontend", "common", "common", List.of("common"), "the protocol on --port");
        f.bool("shared", false, false, "other nodes run on this host; the launcher reads it");
        f.number("cores", 0, 0, 0, 1 << 16, "this node's physical cores; the launcher reads it");
        library.declare(f);
        f.parse(args);

        product = library.product();
        id = idFlag.get();
        if (addr.get().isEmpty() || !port.isGiven()) {
            throw new UsageException("--addr and --port are required (--help lists the flags)");
        }
        clientAddress = new InetSocketAddress(InetAddress.getByName(addr.get()), port.get());
        if (clientAddress.getAddress().isAnyLocalAddress()) {
            throw new UsageException("--addr " + addr.get() + ": a node listens on its own address, not on all");
        }
        peers = Collections.unmodifiableSortedMap(Peer.parseAll(peersFlag.get(), raftPort.get()));
        if (!peers.containsKey(id) || !self().host().equals(addr.get())) {
            throw new UsageException("--peers " + peersFlag.get() + " does not have node " + id + " on " + addr.get());
        }
        if (voters.get() != 0 && !peers.containsKey(voters.get())) {
            throw new UsageException("--voters " + voters.get() + ": not one of --peers " + peersFlag.get());
        }
        founders = voters.get() == 0 ? peers : peers.headMap(voters.get() + 1);
        durable = durableFlag.get().equals("memory") ? Durable.MEMORY : durableFlag.get().equals("written") ? Durable.WRITTEN : Durable.SYNCED;
        if ((durable == Durable.MEMORY) != data.get().isEmpty()) {
            throw new UsageException("--durable written and synced require --data, and memory does not allow it");
        }
        String dir = durable == Durable.MEMORY ? memory.get() : data.get();
        home = dir.isEmpty() ? null : Path.of(dir).toAbsolutePath();
        stock = profile.get().equals("stock");
        electionTimeout = election.get();
        snapshotEntries = snapshots.get();
        logBytes = (long) logMiB.get() << 20;
        logLevel = level.get();
        store = new Store(applyUs.get());
        settings.putAll(f.values());
        settings.remove("apply-us", "0");
        settings.keySet().removeAll(PLACE);
        settings.values().removeIf(String::isEmpty);
    }

    /** This node's number, from 1. */
    public int id() {
        return id;
    }

    /** The only address on which the library may listen, and from which it should connect. */
    public Peer self() {
        return peers.get(id);
    }

    /** All nodes by number, including the spares. */
    public SortedMap<Integer, Peer> peers() {
        return peers;
    }

    /** The voters of the first configuration. */
    public SortedMap<Integer, Peer> founders() {
        return founders;
    }

    /** Whether this node starts without a configuration and waits to be added. */
    public boolean isSpare() {
        return !founders.containsKey(id);
    }

    /** Identifies the cluster by its founders, so that existing data opens with further spares. */
    public String clusterName() {
        return founders.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
    }

    public Durable durable() {
        return durable;
    }

    public boolean isStock() {
        return stock;
    }

    /** The time after the leader's last message during which no node stands for election. */
    public Duration electionTimeout() {
        return electionTimeout;
    }

    /** The entries between calls of {@link Replica#snapshot}. With 0 there are none, and the library's own rule applies. */
    public int snapshotEntries() {
        return snapshotEntries;
    }

    /** The library's directory. It exists, is locked, and belongs to this node of this cluster. */
    public Path directory() {
        return home().resolve(DataDir.LIBRARY);
    }

    /** The state machine, which is empty at the start. */
    public Store store() {
        return store;
    }

    /** Adds a setting to the status. It is part of a record's identity, so it must be the same on all nodes and starts. */
    public void setting(String name, Object value) {
        settings.put(name, value.toString());
    }

    /** Reports that {@link Replica#leadership} may have changed. The front end also polls it every 100 ms. */
    public void leadershipChanged() {
        onLeadership.run();
    }

    /** Ends the process with one line and status 1, for a node that cannot continue, as on a full disk. */
    public void fail(String what, Throwable cause) {
        Server.exit(product, 1, cause == null ? what : what + ": " + Server.describe(cause));
    }

    Path home() {
        if (home == null) {
            throw new UsageException("--durable memory requires --memory DIR");
        }
        return home;
    }

    String product() {
        return product;
    }

    InetSocketAddress clientAddress() {
        return clientAddress;
    }

    long logBytes() {
        return logBytes;
    }

    String logLevel() {
        return logLevel;
    }

    Map<String, String> settings() {
        return settings;
    }

    void onLeadership(Runnable listener) {
        onLeadership = listener;
    }
}
