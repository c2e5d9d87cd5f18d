package raftrig.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import raftrig.gateway.Members;
import raftrig.gateway.Node;
import raftrig.gateway.Read;
import raftrig.gateway.Replica;
import raftrig.gateway.Server;
import raftrig.gateway.Sink;
import raftrig.gateway.SyncedMark;

/** One RaftServer with one group. Requests enter it within the process, as in Ozone and IoTDB. */
final class RatisReplica implements Replica {
    private static final long WATCH_MS = 100;
    /** The leader postpones a snapshot for a follower until its log has grown by this much. */
    private static final long MAX_HELD_BYTES = 1L << 30;

    private final Node node;
    private final Group group;
    private final RaftServer server;
    private final RaftServer.Division division;
    private final DivisionInfo info;
    private final Machine machine;
    private final Submitter submitter;
    private final Membership membership;
    /** Belongs to the front end's thread. */
    private List<Entry> batch = new ArrayList<>();
    private volatile boolean closing;

    private interface Loop {
        void run() throws InterruptedException, IOException;
    }

    private RatisReplica(Node node, Group group, RaftServer server, Machine machine) throws IOException {
        this.node = node;
        this.group = group;
        this.server = server;
        this.machine = machine;
        division = server.getDivision(group.id);
        info = division.getInfo();
        submitter = new Submitter(group, division);
        membership = new Membership(group, division, machine, submitter);
    }

    static RatisReplica start(Node node, RaftProperties properties) throws IOException {
        Server.listen(new InetSocketAddress(node.self().host(), node.self().port())).close(); // Ratis would print a stack trace
        Group group = new Group(node);
        SyncedMark mark = new SyncedMark(node.directory());
        Machine machine = new Machine(node, mark);
        RaftServer server = RaftServer.newBuilder()
            .setServerId(group.self).setGroup(group.initial()).setStateMachine(machine)
            .setProperties(properties).setOption(RaftStorage.StartupOption.RECOVER).build();
        server.start();
        RatisReplica replica = new RatisReplica(node, group, server, machine);
        replica.startThread("submitter", replica.submitter::run);
        replica.startThread("watcher", replica::watch);
        if (node.durable() == Node.Durable.SYNCED) {
            replica.startThread("synced mark", () -> replica.markCommits(mark));
        }
        return replica;
    }

    private void startThread(String name, Loop loop) {
        Server.daemon(name, () -> {
            try {
                loop.run();
            } catch (InterruptedException | IOException | RuntimeException e) {
                node.fail(name, e);
            }
        }).start();
    }

    /** Ratis reports no syncs, but a node's commit index never passes what it has synced, and those entries are never removed. */
    private void markCommits(SyncedMark mark) throws InterruptedException, IOException {
        for (; info.isAlive(); Thread.sleep(WATCH_MS)) {
            mark.raise(division.getRaftLog().getLastCommittedIndex());
        }
    }

    /** Admits invited nodes. Ratis closes a server after an error or a long pause, and the process must then exit. */
    private void watch() throws InterruptedException {
        for (; info.isAlive(); Thread.sleep(WATCH_MS)) {
            membership.admit();
        }
        Thread.sleep(10 * WATCH_MS); // a dismissal is reported after the server has closed
        if (!closing && !machine.isDismissed() && membership.configured().has(node.id())) {
            node.fail("Ratis has closed the server; the lines above say why", null);
        }
    }

    @Override
    public void propose(Sink sink, long ticket, byte[] buffer, int offset, int length) {
        batch.add(new Entry.Write(ByteString.copyFrom(buffer, offset, length), sink, ticket));
    }

    @Override
    public void flush() {
        submitter.add(batch);
        batch = new ArrayList<>();
    }

    /** Ratis rounds each request up to 1 MiB when it checks its limit, so an eighth stays free. */
    @Override
    public Capacity capacity() {
        RaftProperties properties = server.getProperties();
        return new Capacity(RaftServerConfigKeys.Write.elementLimit(properties), RaftServerConfigKeys.Write.byteLimit(properties).getSize() / 8 * 7);
    }

    /** Ratis has one kind of confirmed read, which uses the lease if that is enabled. */
    @Override
    public List<Read> reads() {
        boolean lease = RaftServerConfigKeys.Read.leaderLeaseEnabled(server.getProperties());
        return List.of(Read.LINEARIZABLE, lease ? Read.LEASE : Read.VERIFY_LEADER, Read.LOCAL);
    }

    /** A deposed leader can pass Ratis's ReadIndex (see the README), so a linearizable read commits a barrier. */
    @Override
    public CompletionStage<?> confirm(Read level) {
        if (level == Read.LINEARIZABLE) {
            return submitter.commit(Machine.BARRIER);
        }
        return Group.succeeded(submitter.call(group.request(RaftClientRequest.readRequestType(), Message.EMPTY)));
    }

    /** ReadIndex can miss the heartbeat that it triggers, and then waits for the next one, half an election timeout later. */
    @Override
    public long confirmTimeoutNs() {
        return Replica.super.confirmTimeoutNs() + node.electionTimeout().toNanos() / 2;
    }

    /** A new leader rejects writes until it has applied its first entry, so it does not claim to lead before. */
    @Override
    public Leadership leadership() {
        long term = info.getCurrentTerm();
        RaftPeerId leader = info.getLeaderId();
        boolean known = info.isAlive() && (!group.self.equals(leader) || info.isLeader() && info.isLeaderReady());
        return new Leadership(known && term == info.getCurrentTerm() ? Group.number(leader) : 0, term);
    }

    @Override
    public boolean campaign() {
        try {
            return info.getCurrentTerm() == 0 && server.startLeaderElection(group.firstElection()).getServerReply().getSuccess();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public CompletionStage<?> transferLeader(int to) {
        try {
            return Group.succeeded(server.transferLeadershipAsync(group.transfer(to, Math.max(1000, node.electionTimeout().toMillis()))));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public Members members() {
        return membership.members();
    }

    @Override
    public CompletionStage<?> changeMembers(Members wanted) {
        return membership.change(wanted);
    }

    @Override
    public Log log() {
        long snapshot = machine.getStateMachineStorage().latestIndex();
        long first = division.getRaftLog().getStartIndex();
        return new Log(Math.max(0, snapshot), first < 0 ? snapshot + 1 : first, machine.snapshotsInstalled());
    }

    /** Keeps the log since the previous snapshot, for followers that lag a little. */
    @Override
    public CompletionStage<?> snapshot() {
        long previous = machine.getStateMachineStorage().latestIndex();
        if (!info.isAlive() || machine.bytesSinceSnapshot() < MAX_HELD_BYTES && isNeeded(previous)) {
            return CompletableFuture.completedFuture(null);
        }
        try {
            machine.takeSnapshot();
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        // Ratis drops a queued purge when it installs a snapshot, so its future may never complete.
        division.getRaftLog().purge(previous);
        return CompletableFuture.completedFuture(null);
    }

    /** Reports whether a running follower has not reached the index. Purging up to it could start a snapshot loop. */
    private boolean isNeeded(long index) {
        return info.isLeader() && division.getCommitInfos().stream()
            .filter(peer -> peer.getCommitIndex() < index)
            .anyMatch(peer -> group.isReachable(Group.number(RaftPeerId.valueOf(peer.getServer().getId()))));
    }

    @Override
    public void close() throws IOException {
        closing = true;
        server.close();
    }
}
