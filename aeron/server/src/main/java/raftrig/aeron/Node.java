package raftrig.aeron;

import io.aeron.Aeron;
import io.aeron.AeronVersion;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.ArchiveTool;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.ElectionState;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.agrona.CloseHelper;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;
import raftrig.gateway.Jit;

/** One member of the cluster: media driver, archive, consensus module and echo service in this process. */
final class Node implements AutoCloseable {
    /** Bytes of a term of a session's ingress and egress, unless its client asks for another. */
    private static final int SESSION_TERM = 4 << 20;
    /** Busy sessions that space is kept for; the driver refuses those that do not fit. */
    private static final int SESSIONS_IN_MEMORY = 4;
    /** Logs that are mapped at once: the present one, that of the leader before, and one that is caught up from. */
    private static final int LOGS_IN_MEMORY = 3;
    /** Bytes for counters, error logs, and the control streams with terms of 64 and 128 KiB. */
    private static final long SMALL_BUFFERS = 32 << 20;
    /** The archive writes files of this many bytes, or of one term where that is more. */
    private static final int SEGMENT_LENGTH = 64 << 20;
    /**
     * The nodes exchange one position per batch. The first end of that term invalidates compiled code, so it must come
     * within the JIT warm-up. Half of it may be in flight, which is twice Aeron's default window.
     */
    private static final int CONSENSUS_TERM = 512 << 10;
    /** How often the space left is looked at, and how much has to be left: at 100 MB/s half a second's worth. */
    private static final long WATCH_MS = 100;
    private static final long SPACE_RESERVE = 64 << 20;
    private static final Pattern WRITES = Pattern.compile("/writes\\?first=(\\d{1,19})&last=(\\d{1,19})");
    private static final String IPC_CONTROL = "aeron:ipc?term-length=128k";

    private final NodeSettings settings;
    private final Say say;
    private final Progress progress = new Progress();
    private final Requests requests = new Requests();
    private final EchoService service;
    private final String log;
    private final Jit jit = new Jit();
    /** The end of the status, which stays the same. */
    private final String identity;
    private final ConsensusModule.Context consensus;
    private final AutoCloseable agents;
    private final StatusServer status;

    /**
     * Runs a node until it is told to stop, or a part of it ends by itself.
     *
     * @return the exit status
     */
    static int run(NodeSettings s, Say say, Stop stop) throws InterruptedException {
        if (s.spin()) {
            SocketBuffers.check(SocketBuffers.allowed());
        }
        if (s.threading() == ThreadingMode.INVOKER) {
            Composed.setDefaults();
        }
        Ports.check(s.host(), s.basePort(), s.node());
        boolean onDisk = s.durable() != NodeSettings.Durable.MEMORY;
        try (Home home = Home.hold(s.dir()); Home data = onDisk ? Home.hold(s.data()) : null) {
            Runnable remove = home::removeAll;
            stop.onSignal(remove);
            try {
                prepare(s, home, data);
                Pins pins = new Pins(s.pinCpus());
                try (Node node = new Node(s, say, stop, pins)) {
                    pins.apply();
                    say.info("node %d runs on %s, ports %d to %d; %s; status http://%s/status", s.node(), s.host(),
                        s.port(Ports.ARCHIVE), s.port(Ports.CATCHUP), node.log,
                        Ports.endpoint(s.host(), s.port(Ports.STATUS)));
                    if (s.appointedLeader() != 0) {
                        say.info("warning: only node %d may lead: if it fails, there is no leader", s.appointedLeader());
                    }
                    while (!stop.await(WATCH_MS)) {
                        watchSpace(home.dir(), stop);
                        watchSpace(s.data(), stop);
                    }
                }
            } finally {
                remove.run();
            }
        }
        if (stop.failure() != null) {
            say.info("ended: %s", stop.failure());
            return 1;
        }
        return 0;
    }

    /** Ends the node before the recorded log has filled its file system, and a write to a mapped file is a fault. */
    private static void watchSpace(Path dir, Stop stop) {
        long left = Space.left(dir);
        if (left < SPACE_RESERVE) {
            stop.fail(String.format("%s has %d MiB left: the recorded log, 128 bytes for a request of 64, has filled it;"
                + " start over, or keep the log on a disk (--durable written)", dir, left >> 20));
        }
    }

    /** Empties the memory, readies what was kept for another start, and checks that there is room. */
    private static void prepare(NodeSettings s, Home home, Home data) {
        home.empty();
        cutTorn(s.data().resolve("archive").toFile());
        if (s.durable() == NodeSettings.Durable.SYNCED) {
            data.sync();
        }
        // All that start together look at the same free space.
        int sharing = Ports.onThisHost(s.hosts());
        long buffers = LOGS_IN_MEMORY * Space.buffer(s.termLength())
            + SESSIONS_IN_MEMORY * 2 * Space.buffer(SESSION_TERM) + SMALL_BUFFERS;
        String each = String.format("%d on this host, each %d MiB of buffers with a log of %s terms", sharing,
            buffers >> 20, Flags.size(s.termLength()));
        String recorded = String.format("%s for the recorded log, --log-space", Flags.size(s.logSpace()));
        if (data == null) {
            Space.check(home.dir(), sharing * (buffers + s.logSpace()), "nodes: " + each + " and " + recorded);
        } else {
            Space.check(home.dir(), sharing * buffers, "nodes: " + each);
            Space.check(data.dir(), sharing * s.logSpace(), "nodes: " + sharing + ", each " + recorded);
        }
    }

    /**
     * Cuts off a last message that a killed archive has written half of. It has told nobody that it has it, and would
     * refuse to start.
     */
    static void cutTorn(File archive) {
        if (!new File(archive, "archive.catalog").exists()) {
            return;
        }
        for (long recording = 0; recording < ArchiveTool.entryCount(archive); recording++) {
            ByteArrayOutputStream said = new ByteArrayOutputStream();
            PrintStream out = new PrintStream(said, true);
            ArchiveTool.describeRecording(out, archive, recording);
            // One that was ended has its true end, behind which there may be what the cluster has dropped.
            if (said.toString().contains("|stopPosition=-1|")
                && !ArchiveTool.verifyRecording(out, archive, recording, Set.of(), null, segment -> true)) {
                throw new StartException("the log recorded in %s is damaged: %s", archive,
                    said.toString().lines().reduce((first, last) -> last).orElse(""));
            }
        }
    }

    private Node(NodeSettings s, Say say, Stop stop, Pins pins) {
        settings = s;
        this.say = say;
        service = new EchoService(say, progress, requests);
        log = String.format("archive %s, %s", Space.isMemory(s.data()) ? "on tmpfs" : "on disk",
            syncLevel(s) == 0 ? "not synced" : "synced");
        String driverDir = s.dir().resolve("driver").toString();
        File clusterDir = s.data().resolve("cluster").toFile();
        Supplier<IdleStrategy> idle = Idle.of(s.spin(), s.idleNs(), s.maxIdleNs());
        AeronArchive.Context toArchive = new AeronArchive.Context()
            .aeronDirectoryName(driverDir)
            .lock(NoOpLock.INSTANCE)
            .controlRequestChannel(IPC_CONTROL)
            .controlResponseChannel(IPC_CONTROL);
        consensus = consensus(s, say, stop, driverDir, clusterDir, idle, toArchive);

        MediaDriver.Context driver = driver(s, say, stop, driverDir, idle);
        identity = "\"settings\":" + Identity.json(Identity.settings(s, driver))
            + ",\"build\":" + Identity.json(Identity.build());

        status = new StatusServer(s.host(), s.port(Ports.STATUS), this::answer);
        try {
            Archive.Context archive = archive(s, say, driverDir, idle);
            ClusteredServiceContainer.Context container = new ClusteredServiceContainer.Context()
                .aeronDirectoryName(driverDir)
                .archiveContext(toArchive.clone())
                .clusterDir(clusterDir)
                .markFileDir(marks(s))
                .clusteredService(service)
                .idleStrategySupplier(idle)
                .errorHandler(say)
                .terminationHook(() -> stop.fail("the service exited unexpectedly"));
            agents = s.threading() == ThreadingMode.INVOKER
                ? new Composed(driver, archive, consensus, container, idle == null ? new BackoffIdleStrategy() : idle.get())
                : launch(pins.with(driver), archive.recorderThreadFactory(pins.factory(Pins.Role.RECORDER)),
                    consensus.threadFactory(pins.factory(Pins.Role.CONSENSUS)),
                    container.threadFactory(pins.factory(Pins.Role.SERVICE)));
        } catch (RuntimeException e) {
            CloseHelper.quietClose(status);
            throw e;
        }
    }

    /** Launches each part on its own threads, and returns what closes them. */
    private static AutoCloseable launch(MediaDriver.Context driver, Archive.Context archive,
        ConsensusModule.Context consensus, ClusteredServiceContainer.Context service) {
        ClusteredMediaDriver cluster = ClusteredMediaDriver.launch(driver, archive, consensus);
        try {
            ClusteredServiceContainer container = ClusteredServiceContainer.launch(service);
            // The consensus module first: the service then leaves whatever it is in, as a reply to a client that is
            // gone. The other way round each may wait for the other.
            return () -> CloseHelper.quietCloseAll(cluster.consensusModule(), container, cluster);
        } catch (RuntimeException e) {
            CloseHelper.quietClose(cluster);
            throw e;
        }
    }

    /** Aeron's: 1 syncs data, and what it takes to read them, of recording, catalog, terms and votes. */
    private static int syncLevel(NodeSettings s) {
        return s.durable() == NodeSettings.Durable.SYNCED ? 1 : 0;
    }

    /**
     * Where archive, consensus module and service show that they live: in memory, which is emptied at the start. On the
     * disk, what a killed process left would keep the next one out for ten seconds, and each start would wait for
     * several syncs, whatever is durable: minutes while others write.
     */
    private static File marks(NodeSettings s) {
        return s.dir().toFile();
    }

    static MediaDriver.Context driver(
        NodeSettings s, Say say, Stop stop, String driverDir, Supplier<IdleStrategy> idle) {
        MediaDriver.Context driver = new MediaDriver.Context()
            .aeronDirectoryName(driverDir)
            .threadingMode(s.threading())
            .publicationTermBufferLength(SESSION_TERM)
            .ipcTermBufferLength(SESSION_TERM)
            .mtuLength(Math.min(s.mtu(), Mtu.DRIVER_MAX))
            // Touching the terms of a new session would stall the conductor.
            .termBufferSparseFile(true)
            .errorHandler(say)
            .terminationHook(() -> stop.fail("the media driver exited unexpectedly"));
        driver.senderPortManager(new OwnAddress(s.host(), driver.senderWildcardPortRange()));
        if (idle != null) {
            driver.conductorIdleStrategy(idle.get())
                .senderIdleStrategy(idle.get())
                .receiverIdleStrategy(idle.get())
                .sharedIdleStrategy(idle.get())
                .sharedNetworkIdleStrategy(idle.get());
        }
        if (s.spin() || s.profile() == NodeSettings.Profile.TUNED) {
            SocketBuffers.widen(driver, SocketBuffers.allowed(), say);
        }
        return driver;
    }

    static Archive.Context archive(NodeSettings s, Say say, String driverDir, Supplier<IdleStrategy> idle) {
        String anyPort = "aeron:udp?endpoint=" + Ports.endpoint(s.host(), 0);
        int segment = Math.max(s.termLength(),
            s.profile() == NodeSettings.Profile.STOCK ? Archive.Configuration.segmentFileLength() : SEGMENT_LENGTH);
        boolean dedicated = s.threading() == ThreadingMode.DEDICATED;
        // A write to a disk may block, and must not hold up replication or heartbeats.
        boolean invoked = s.threading() == ThreadingMode.INVOKER && s.durable() == NodeSettings.Durable.MEMORY;
        // Only the recorder is on the commit path. Eight spinning threads would leave none of 8 vCPUs for interrupts.
        Supplier<IdleStrategy> aside = dedicated && s.spin() ? Idle.of(false, s.idleNs(), s.maxIdleNs()) : idle;
        return new Archive.Context()
            .aeronDirectoryName(driverDir)
            .archiveDir(s.data().resolve("archive").toFile())
            .markFileDir(marks(s))
            .controlChannel("aeron:udp?endpoint=" + Ports.endpoint(s.host(), s.port(Ports.ARCHIVE)))
            .localControlChannel(IPC_CONTROL)
            .replicationChannel(anyPort)
            .archiveClientContext(new AeronArchive.Context().controlResponseChannel(anyPort))
            .segmentFileLength(segment)
            .lowStorageSpaceThreshold(segment)
            .fileSyncLevel(syncLevel(s))
            .catalogFileSyncLevel(syncLevel(s))
            .threadingMode(dedicated ? ArchiveThreadingMode.DEDICATED
                : invoked ? ArchiveThreadingMode.INVOKER : ArchiveThreadingMode.SHARED)
            .idleStrategySupplier(aside)
            .replayerIdleStrategySupplier(aside)
            .recorderIdleStrategySupplier(idle)
            .errorHandler(say);
    }

    private static ConsensusModule.Context consensus(NodeSettings s, Say say, Stop stop, String driverDir,
        File clusterDir, Supplier<IdleStrategy> idle, AeronArchive.Context toArchive) {
        return timers(new ConsensusModule.Context(), s)
            .aeronDirectoryName(driverDir)
            .clusterDir(clusterDir)
            .markFileDir(marks(s))
            .clusterMemberId(s.node() - 1)
            .clusterMembers(Ports.members(s.hosts(), s.basePort()))
            .appointedLeaderId(s.appointedLeader() == 0 ? Aeron.NULL_VALUE : s.appointedLeader() - 1)
            .ingressChannel("aeron:udp?term-length=" + SESSION_TERM)
            .consensusChannel("aeron:udp?term-length=" + CONSENSUS_TERM)
            .logChannel("aeron:udp?term-length=" + s.termLength() + "|mtu=" + s.mtu())
            .replicationChannel("aeron:udp?endpoint=" + Ports.endpoint(s.host(), 0))
            .fileSyncLevel(syncLevel(s))
            .sessionTimeoutNs(s.sessionTimeoutNs())
            .maxConcurrentSessions(s.maxSessions())
            .idleStrategySupplier(idle)
            .archiveContext(toArchive.clone())
            .errorHandler(say)
            .terminationHook(() -> stop.fail("the consensus module exited unexpectedly"));
    }

    static ConsensusModule.Context timers(ConsensusModule.Context consensus, NodeSettings s) {
        long timeout = s.electionTimeoutNs();
        consensus.leaderHeartbeatTimeoutNs(timeout);
        if (s.profile() == NodeSettings.Profile.STOCK) {
            // These limits apply only to an explicit timeout that Aeron's other timers would not fit.
            return consensus.leaderHeartbeatIntervalNs(Math.min(consensus.leaderHeartbeatIntervalNs(), timeout / 5))
                .startupCanvassTimeoutNs(Math.max(consensus.startupCanvassTimeoutNs(), 2 * timeout));
        }
        return consensus.leaderHeartbeatIntervalNs(timeout / 20)
            // What Aeron calls so bounds a step of an election that has begun.
            .electionTimeoutNs(timeout / 4)
            // How long the first election waits for a node that is not there.
            .startupCanvassTimeoutNs(2 * timeout);
    }

    private String answer(String path) {
        Matcher writes = WRITES.matcher(path);
        if (writes.matches()) {
            return requests.json(Long.parseUnsignedLong(writes.group(1)), Long.parseUnsignedLong(writes.group(2)));
        }
        return path.equals("/status") ? json() : null;
    }

    /** What the node says of itself; the names are those of the rig's node status. */
    private String json() {
        // The counters are there once the consensus module runs.
        ElectionState election = consensus.electionStateCounter() == null || consensus.electionStateCounter().isClosed()
            ? ElectionState.INIT : ElectionState.get(consensus.electionStateCounter());
        say.election(election);
        boolean elected = election == ElectionState.CLOSED;
        boolean leads = elected && Cluster.Role.get(consensus.clusterNodeRoleCounter()) == Cluster.Role.LEADER;
        EchoService.Leadership says = service.leadership();
        // The log names a new leader only after the election; until then a node does not know it.
        boolean known = elected && leads == (says.leader() == settings.node());
        Progress.View view = progress.view();
        Jit.Counters compiler = jit.read();
        return String.format("{\"node\":%d,\"leads\":%b,\"leader\":%d,\"term\":%d,\"applied\":%d,\"count\":%d,"
            + "\"digest\":\"%s\",\"version\":\"aeron %s\",\"durable\":\"%s\",\"log\":\"%s\",%s,"
            + "\"jit\":{\"optimizing\":%b,\"compileMs\":%d,\"runnableMs\":%d}}", settings.node(), known && leads,
            known ? says.leader() : 0, says.term(), view.applied(), view.count(), Digest.text(view.digest()),
            AeronVersion.VERSION, settings.durable().name().toLowerCase(Locale.ROOT), log, identity,
            compiler.optimizing(), compiler.compileMs(), compiler.runnableMs());
    }

    @Override
    public void close() {
        say.ending();
        CloseHelper.quietCloseAll(status, agents);
    }
}
