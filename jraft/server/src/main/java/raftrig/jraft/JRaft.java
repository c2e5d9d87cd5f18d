package raftrig.jraft;

import com.alipay.sofa.jraft.option.ApplyTaskMode;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import java.io.IOException;
import java.time.Duration;
import raftrig.gateway.Flags;
import raftrig.gateway.Flags.Flag;
import raftrig.gateway.Library;
import raftrig.gateway.Node;
import raftrig.gateway.Replica;
import raftrig.gateway.Server;
import raftrig.gateway.UsageException;

// A write passes about ten of the library's threads: its queues for applying, logging and committing, the replicator's
// pools, and Bolt's on both sides. The conformance rule commit-cost can report these wakeups as a loss, although each node
// syncs once. Each batch is sent at once; --max-inflight 8 makes fewer appends, and adds a wait for the window. The library
// keeps the log since the snapshot before the last. Its lease lasts for 90% of the election timeout.

/** The server's flags, and the options of SOFAJRaft that follow from them. README.md gives the reasons. */
public final class JRaft implements Library {
    private Flag<Integer> applyBatch;
    private Flag<Integer> inflight;
    private Flag<Integer> appendEntries;
    private Flag<Integer> appendKiB;
    private Flag<Integer> syncKiB;
    private Flag<Integer> queue;
    private Flag<Integer> chunkKiB;
    private Flag<Integer> chunkBufferKiB;
    private Flag<Integer> writeBufferKiB;
    private Flag<Integer> walMiB;
    private Flag<Boolean> statistics;
    private Flag<Boolean> sharedTimers;

    private JRaft() {}

    public static void main(String[] args) {
        Server.main(new JRaft(), args);
    }

    @Override
    public String product() {
        return "jraft";
    }

    @Override
    public String name() {
        return "SOFAJRaft";
    }

    @Override
    public Duration stockElectionTimeout() {
        return Duration.ofSeconds(1);
    }

    @Override
    public void declare(Flags f) {
        applyBatch = f.number("apply-batch", 32, 256, 1, 1 << 14, "applyBatch: writes appended to the log at once");
        inflight = f.number("max-inflight", 256, 256, 1, 1 << 12, "maxReplicatorInflightMsgs: appends in flight per follower");
        appendEntries = f.number("max-entries", 1024, 1024, 1, 1 << 16, "maxEntriesSize: entries per append");
        appendKiB = f.number("max-body-kib", 512, 512, 1, 1 << 14, "maxBodySize: KiB per append");
        syncKiB = f.number("append-buffer-kib", 256, 4096, 1, 1 << 16, "maxAppendBufferSize: KiB that share one write and sync");
        queue = f.number("queue", 16384, 16384, 2, 1 << 20, "disruptorBufferSize, a power of 2: also the most writes in progress");
        chunkKiB = f.number("snapshot-chunk-kib", 128, 2048, 1, 1 << 14, "maxByteCountPerRpc: KiB of a snapshot per round trip");
        chunkBufferKiB = f.number("snapshot-buffer-kib", 1, 2048, 1, 1 << 14, "jraft.byte_buf.size: KiB by which the buffer of a chunk grows");
        writeBufferKiB = f.number("write-buffer-kib", 512, 256 << 10, 2, 1 << 20, "Bolt's high water mark: unsent KiB at which an append fails");
        walMiB = f.number("max-wal-mib", 1024, 256, 1, 1 << 16, "RocksDB's max_total_wal_size");
        statistics = f.bool("statistics", true, false, "openStatistics: collect RocksDB's statistics");
        sharedTimers = f.bool("shared-timers", false, true, "sharedElectionTimer and the like, which do not wake every millisecond");
    }

    @Override
    public String logStore(Node node) {
        return node.durable() == Node.Durable.MEMORY ? "RocksDB on a tmpfs" : "RocksDB";
    }

    @Override
    public Replica start(Node node) throws IOException {
        if (Integer.bitCount(queue.get()) != 1) {
            throw new UsageException("--queue " + queue.get() + ": expected a power of 2");
        }
        // The library reads this once, when its classes load. With a larger buffer it would send more than a chunk.
        System.getProperties().putIfAbsent("jraft.byte_buf.size", Integer.toString(Math.min(chunkBufferKiB.get(), chunkKiB.get()) << 10));
        Transport.configure(writeBufferKiB.get() << 10);
        NodeOptions options = new NodeOptions();
        int electionMs = (int) node.electionTimeout().toMillis();
        options.setElectionTimeoutMs(electionMs);
        options.setDisableCli(true);
        options.setSharedElectionTimer(sharedTimers.get());
        options.setSharedVoteTimer(sharedTimers.get());
        options.setSharedStepDownTimer(sharedTimers.get());
        options.setSharedSnapshotTimer(sharedTimers.get());
        // The front end admits no more than the queue holds, but the queue frees its slots in batches.
        options.setApplyTaskMode(ApplyTaskMode.Blocking);

        RaftOptions raft = options.getRaftOptions();
        raft.setSync(node.durable() == Node.Durable.SYNCED);
        raft.setSyncMeta(node.durable() != Node.Durable.MEMORY);
        raft.setMaxElectionDelayMs(Math.min(raft.getMaxElectionDelayMs(), electionMs));
        raft.setApplyBatch(applyBatch.get());
        raft.setMaxReplicatorInflightMsgs(inflight.get());
        raft.setMaxEntriesSize(appendEntries.get());
        raft.setMaxBodySize(appendKiB.get() << 10);
        raft.setMaxAppendBufferSize(syncKiB.get() << 10);
        raft.setDisruptorBufferSize(queue.get());
        raft.setMaxByteCountPerRpc(chunkKiB.get() << 10);
        raft.setOpenStatistics(statistics.get());
        return new Group(node, options, new Storage(node, options, (long) walMiB.get() << 20));
    }
}
