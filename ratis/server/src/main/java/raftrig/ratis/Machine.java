package raftrig.ratis;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import raftrig.gateway.DataDir;
import raftrig.gateway.Node;
import raftrig.gateway.Server;
import raftrig.gateway.SyncedMark;
import raftrig.gateway.Store;

/**
 * Ratis's state machine: the shared store, and the nodes that are invited as listeners (see {@link Membership}). An
 * entry is a command, a barrier of one byte, or an invitation of two.
 */
final class Machine extends BaseStateMachine {
    static final ByteString BARRIER = ByteString.copyFrom(new byte[1]);
    private static final int INVITATION_BYTES = 2;
    /** About what Ratis stores, or keeps on the heap, for an entry beside its content. */
    private static final int ENTRY_OVERHEAD_BYTES = 128;
    private static final CompletableFuture<Message> DONE = CompletableFuture.completedFuture(Message.EMPTY);

    private final Node node;
    private final SyncedMark mark;
    private final SnapshotFiles files = new SnapshotFiles();
    private final AtomicLong installed = new AtomicLong();
    /** Is held while a snapshot is written. */
    private final Object saving = new Object();
    /** Is held while the snapshots' directory or {@link #paused} changes. */
    private final Object publishing = new Object();
    /** From the end of a snapshot's transfer, or before Ratis 3.3 from its start, until it is loaded. */
    private volatile boolean paused;
    private volatile boolean dismissed;

    // These change with the store and the applied index, under the lock of this.
    private volatile Set<Integer> invited = Set.of();
    private long bytesSinceSnapshot;

    Machine(Node node, SyncedMark mark) {
        this.node = node;
        this.mark = mark;
    }

    static ByteString invitation(int number, boolean valid) {
        return ByteString.copyFrom(new byte[] {(byte) number, (byte) (valid ? 1 : 0)});
    }

    Set<Integer> invited() {
        return invited;
    }

    long snapshotsInstalled() {
        return installed.get();
    }

    synchronized long bytesSinceSnapshot() {
        return bytesSinceSnapshot;
    }

    /** Whether Ratis has stopped this node because it is no longer a member. */
    boolean isDismissed() {
        return dismissed;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        files.init(storage);
        load();
        // Ratis opens its log after this. It starts at entry 0, which a mark of 0 does not claim.
        long last = Segments.lastIntact(storage.getStorageDir().getCurrentDir().toPath(), getLastAppliedTermIndex().getIndex());
        mark.check(Math.max(0, last));
    }

    @Override
    public SnapshotFiles getStateMachineStorage() {
        return files;
    }

    @Override
    public LifeCycle.State getLifeCycleState() {
        return paused ? LifeCycle.State.PAUSED : LifeCycle.State.RUNNING;
    }

    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) {
        if (transaction.getClientRequest().getMessage() instanceof Entry entry) {
            entry.appended = true;
        }
        return transaction;
    }

    @Override
    public synchronized CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        ByteString content = entry.getStateMachineLogEntry().getLogData();
        if (content.size() > INVITATION_BYTES) {
            node.store().apply(entry.getIndex(), content.toByteArray());
        } else if (content.size() == INVITATION_BYTES) {
            invite(content.byteAt(0), content.byteAt(1) != 0);
        }
        bytesSinceSnapshot += content.size() + ENTRY_OVERHEAD_BYTES;
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        return DONE;
    }

    private void invite(int number, boolean valid) {
        Set<Integer> next = new TreeSet<>(invited);
        if (valid) {
            next.add(number);
        } else {
            next.remove(number);
        }
        invited = next;
    }

    /** The front end reads the store itself once Ratis has confirmed the read. */
    @Override
    public CompletableFuture<Message> query(Message request) {
        return DONE;
    }

    /** Saves the state of this moment, and returns the latest snapshot's index. On another thread than Ratis's, applying continues. */
    @Override
    public long takeSnapshot() throws IOException {
        synchronized (saving) {
            TermIndex last;
            Set<Integer> invitations;
            Store.Snapshot state;
            synchronized (this) {
                last = getLastAppliedTermIndex();
                invitations = invited;
                state = node.store().snapshot();
                bytesSinceSnapshot = 0;
            }
            DataDir.writeSynced(files.draft(), out -> {
                out.write(invitations.size());
                for (int number : invitations) {
                    out.write(number);
                }
                state.writeTo(out);
            });
            synchronized (publishing) {
                if (!paused && last.getIndex() > files.latestIndex()) {
                    files.publishDraft(last);
                } else {
                    Files.delete(files.draft()); // the leader has sent a newer one
                }
                return files.latestIndex();
            }
        }
    }

    @Override
    public void pause() {
        synchronized (publishing) {
            paused = true;
            try {
                files.syncIncoming();
            } catch (IOException e) {
                node.fail("syncing the leader's snapshot", e);
            }
        }
    }

    @Override
    public void reinitialize() {
        synchronized (publishing) {
            try {
                files.syncInstalled();
                load();
            } catch (IOException e) {
                node.fail("installing the leader's snapshot", e);
            }
            installed.incrementAndGet();
            paused = false;
        }
    }

    private synchronized void load() throws IOException {
        SingleFileSnapshotInfo snapshot = files.rescan();
        if (snapshot == null) {
            return;
        }
        Path file = snapshot.getFile().getPath();
        Set<Integer> invitations = new TreeSet<>();
        try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
            for (int left = in.readUnsignedByte(); left > 0; left--) {
                invitations.add(in.readUnsignedByte());
            }
            node.store().restore(in);
        } catch (IOException e) {
            throw new IOException("snapshot " + file + ": " + Server.describe(e));
        }
        invited = invitations;
        bytesSinceSnapshot = 0;
        setLastAppliedTermIndex(snapshot.getTermIndex());
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        node.leadershipChanged();
    }

    @Override
    public void notifyLeaderReady() {
        node.leadershipChanged();
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        node.leadershipChanged();
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
        node.fail("writing the log", cause);
    }

    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean wholeServer) {
        dismissed = !wholeServer;
    }
}
