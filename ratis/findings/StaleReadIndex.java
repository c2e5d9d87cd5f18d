import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.NetUtils;

/**
 * With read.option=LINEARIZABLE and no lease, a partitioned leader serves a stale read: ReadIndexHeartbeats
 * sends no heartbeats for a commit index that an earlier read has confirmed.
 *
 * <p>The shortcut is in addAppendEntriesListener, and dates from apache/ratis#730. A partitioned leader also stays in
 * office while it receives writes, because it checks its quorum only after rpc.timeout.max without any event. By the
 * source, removing the shortcut is not enough: a read also shares a pending round of heartbeats that began before it.
 * ReadIndex can also lose the heartbeat that it triggers if an append is being sent at that moment. Without further
 * writes, the read then waits for the next regular heartbeat, up to half an election timeout.
 *
 * <p>The program exits with 0 while Ratis has this bug. It needs only ratis-server, ratis-grpc and
 * ratis-metrics-default with their dependencies: {@code java -cp CLASSPATH StaleReadIndex.java}.
 */
public final class StaleReadIndex {
    private static final String OLD_LEADER = "n1";
    private static final String REFUSED = "refused";
    private static final long PATIENCE_S = 120;

    private final List<RaftServer> servers = new ArrayList<>();
    private final RaftGroupId groupId = RaftGroupId.randomId();
    private volatile boolean partitioned;
    private volatile boolean othersMayStand;

    private StaleReadIndex() {}

    public static void main(String[] args) throws Exception {
        for (boolean earlierRead : List.of(true, false)) {
            StaleReadIndex test = new StaleReadIndex();
            Path storage = Files.createTempDirectory("stale-read-index");
            try {
                test.start(storage);
                test.run(earlierRead);
            } finally {
                for (RaftServer server : test.servers) {
                    server.close();
                }
                FileUtils.deleteFully(storage);
            }
        }
    }

    private void run(boolean earlierRead) throws Exception {
        RaftServer old = servers.get(0);
        write(List.of(old), "old");
        if (earlierRead) {
            expect("ReadIndex before the partition", "old", submit(old, RaftClientRequest.readRequestType(), ""));
        }

        partitioned = true;
        othersMayStand = true;
        write(servers.subList(1, 3), "new");

        CompletableFuture<RaftClientReply> readIndex = submit(old, RaftClientRequest.readRequestType(), "");
        if (earlierRead) {
            expect("ReadIndex after the successor has written \"new\"", "old", readIndex);
            expectRefusal("control, the same read through the log", submit(old, RaftClientRequest.writeRequestType(), ""));
        } else {
            expectRefusal("control, the same ReadIndex without the earlier one", readIndex);
        }
    }

    /** A safe read waits for a quorum, and fails when the old leader learns of its successor. */
    private void expectRefusal(String what, CompletableFuture<RaftClientReply> read) throws Exception {
        if (!servers.get(0).getDivision(groupId).getInfo().isLeader()) {
            throw new AssertionError(what + ": the old leader has stepped down too early");
        }
        partitioned = false;
        expect(what, REFUSED, read);
    }

    private static void expect(String what, String wanted, CompletableFuture<RaftClientReply> read) throws Exception {
        String got = result(read);
        System.out.println(what + ": " + got);
        if (!got.equals(wanted)) {
            throw new AssertionError(what + ": expected " + wanted);
        }
    }

    private static String result(CompletableFuture<RaftClientReply> request) throws Exception {
        Throwable failure;
        try {
            RaftClientReply reply = request.get(PATIENCE_S, TimeUnit.SECONDS);
            if (reply.isSuccess()) {
                return reply.getMessage().getContent().toStringUtf8();
            }
            failure = reply.getException();
        } catch (ExecutionException e) {
            failure = e.getCause();
        }
        return failure instanceof NotLeaderException ? REFUSED : String.valueOf(failure);
    }

    /** Returns when one of the servers leads and has acknowledged the value. */
    private void write(List<RaftServer> candidates, String value) throws Exception {
        for (long start = System.nanoTime(); System.nanoTime() - start < TimeUnit.SECONDS.toNanos(PATIENCE_S); Thread.sleep(10)) {
            for (RaftServer server : candidates) {
                if (server.getDivision(groupId).getInfo().isLeaderReady()
                    && result(submit(server, RaftClientRequest.writeRequestType(), value)).equals(value)) {
                    return;
                }
            }
        }
        throw new AssertionError("no leader has acknowledged " + value);
    }

    private CompletableFuture<RaftClientReply> submit(RaftServer server, RaftClientRequest.Type type, String content) throws IOException {
        return server.submitClientRequestAsync(RaftClientRequest.newBuilder()
            .setClientId(ClientId.randomId()).setServerId(server.getId()).setGroupId(groupId).setCallId(1)
            .setType(type).setMessage(Message.valueOf(content)).build());
    }

    private void start(Path storage) throws IOException {
        CodeInjectionForTesting.put("RaftServerImpl.appendEntries", (to, from, args) -> deliver(from, to, true));
        CodeInjectionForTesting.put("RaftServerImpl.requestVote", (to, from, args) -> deliver(from, to, othersMayStand || isOldLeader(from)));
        List<RaftPeer> peers = new ArrayList<>();
        for (String id : List.of(OLD_LEADER, "n2", "n3")) {
            peers.add(RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:" + NetUtils.getFreePort()).build());
        }
        for (RaftPeer peer : peers) {
            servers.add(RaftServer.newBuilder()
                .setServerId(peer.getId()).setGroup(RaftGroup.valueOf(groupId, peers)).setStateMachine(new Register())
                .setProperties(properties(peer, storage)).setOption(RaftStorage.StartupOption.FORMAT).build());
        }
        for (int i = servers.size() - 1; i >= 0; i--) {
            servers.get(i).start(); // n1 last, so that it wins its first election
        }
    }

    private boolean deliver(Object from, Object to, boolean allowed) {
        if (!allowed || partitioned && (isOldLeader(from) || isOldLeader(to))) {
            throw new IllegalStateException("dropped a request from " + from + " to " + to);
        }
        return true;
    }

    private static boolean isOldLeader(Object id) {
        return id.toString().equals(OLD_LEADER);
    }

    private static RaftProperties properties(RaftPeer peer, Path storage) {
        RaftProperties p = new RaftProperties();
        p.set("raft.server.read.option", "LINEARIZABLE");
        p.set("raft.server.storage.dir", storage.resolve(peer.getId().toString()).toString());
        p.set("raft.grpc.server.host", "127.0.0.1");
        p.set("raft.grpc.server.port", peer.getAddress().split(":")[1]);

        // The other settings only remove races; the safety of ReadIndex must not depend on timeouts. With
        // equal ones, a partitioned leader stays in office as long as it receives writes.
        String longest = isOldLeader(peer.getId()) ? "3600s" : "1s";
        p.set("raft.server.rpc.timeout.min", "500ms");
        p.set("raft.server.rpc.timeout.max", longest);
        p.set("raft.server.leaderelection.leader.step-down.wait-time", longest);
        p.set("raft.server.rpc.first-election.timeout.max", "1s");
        p.set("raft.server.rpc.request.timeout", PATIENCE_S + "s");
        // A metadata entry could advance the commit index between the first read and the partition.
        p.set("raft.server.log.log-metadata.enabled", "false");
        return p;
    }

    /** One value. An empty entry reads it through the log. */
    private static final class Register extends BaseStateMachine {
        private volatile Message value = Message.EMPTY;

        @Override
        public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            LogEntryProto entry = transaction.getLogEntry();
            if (!entry.getStateMachineLogEntry().getLogData().isEmpty()) {
                value = Message.valueOf(entry.getStateMachineLogEntry().getLogData());
            }
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            return CompletableFuture.completedFuture(value);
        }

        @Override
        public CompletableFuture<Message> query(Message request) {
            return CompletableFuture.completedFuture(value);
        }
    }
}
