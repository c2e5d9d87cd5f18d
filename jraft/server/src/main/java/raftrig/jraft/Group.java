package raftrig.jraft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.util.BytesUtil;
import com.google.protobuf.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import raftrig.gateway.Members;
import raftrig.gateway.Node;
import raftrig.gateway.Read;
import raftrig.gateway.Replica;
import raftrig.gateway.Sink;

/** This node's part of one SOFAJRaft group. */
final class Group implements Replica {
    private final int self;
    private final Addresses addresses;
    private final Machine machine;
    private final Storage storage;
    private final RaftGroupService service;
    private final NodeImpl raft;
    private final long ownSnapshots;
    private final long storedTerm;
    private volatile int promoting;

    Group(Node node, NodeOptions options, Storage storage) throws IOException {
        this.storage = storage;
        self = node.id();
        addresses = new Addresses(node.peers());
        machine = new Machine(node, addresses);
        options.setFsm(machine);
        if (!node.isSpare()) {
            options.setInitialConf(addresses.configuration(node.founders().keySet(), List.of()));
        }
        RpcServer server = Transport.server(node.self(), options);
        // The name keeps the nodes of another cluster out.
        String name = "raftrig-" + Integer.toHexString(node.clusterName().hashCode());
        service = new RaftGroupService(name, addresses.peer(self), options, server);
        raft = (NodeImpl) service.start(false);
        ownSnapshots = machine.snapshotsLoaded();
        storedTerm = storage.term();
        Transport.connectFrom(node.self(), raft);
        server.init(null);
    }

    @Override
    public void propose(Sink sink, long ticket, byte[] buffer, int offset, int length) {
        raft.apply(new Task(ByteBuffer.wrap(Arrays.copyOfRange(buffer, offset, offset + length)), new Write(sink, ticket)));
    }

    @Override
    public Capacity capacity() {
        return new Capacity(raft.getRaftOptions().getDisruptorBufferSize(), Replica.super.capacity().bytes());
    }

    @Override
    public List<Read> reads() {
        return List.of(Read.LINEARIZABLE, Read.LEASE, Read.LOCAL);
    }

    @Override
    public CompletionStage<?> confirm(Read level) {
        ReadOnlyOption option = level == Read.LEASE ? ReadOnlyOption.ReadOnlyLeaseBased : ReadOnlyOption.ReadOnlySafe;
        // It has no timeout, because the front end has one.
        return call(done -> raft.readIndex(option, BytesUtil.EMPTY_BYTES, new ReadIndexClosure(-1) {
            @Override
            public void run(Status status, long index, byte[] context) {
                done.run(status);
            }
        }));
    }

    /** The state machine hears of a step-down later than the writes that it rejects. */
    @Override
    public Leadership leadership() {
        Leadership heard = machine.leadership();
        if (heard.term() == 0) { // a restarted node must not look like a new one
            return new Leadership(0, storedTerm);
        }
        return heard.leader() == self && !raft.isLeader(false) ? new Leadership(0, heard.term()) : heard;
    }

    @Override
    public boolean campaign() {
        String peer = addresses.peer(self).toString();
        // The request with which a leader hands over. The library returns a response only to refuse it, as in any other term.
        TimeoutNowRequest request = TimeoutNowRequest.newBuilder().setGroupId(raft.getGroupId()).setServerId(peer).setPeerId(peer).setTerm(0).build();
        return raft.handleTimeoutNowRequest(request, new RpcRequestClosure(null) {
            @Override
            public void sendResponse(Message accepted) {}
        }) == null;
    }

    @Override
    public CompletionStage<?> transferLeader(int to) {
        return call(done -> done.run(raft.transferLeadershipTo(addresses.peer(to))));
    }

    /** A learner remains one until its promotion has ended, although the library has it in no configuration for a while. */
    @Override
    public Members members() {
        int before = promoting;
        Members now = addresses.members(raft.getCurrentConf());
        int node = before != 0 ? before : promoting;
        return node == 0 ? now : now.join(node);
    }

    /**
     * Removes a learner before it adds it as a voter, as the library's CliService.learner2Follower does. In a single
     * change, the leader would stop replicating to that node.
     */
    @Override
    public CompletionStage<?> changeMembers(Members wanted) {
        if (promoting != 0) {
            throw new IllegalStateException("node " + promoting + " is still being promoted");
        }
        Members now = members();
        promoting = now.learners().stream().filter(wanted.voters()::contains).findAny().orElse(0);
        if (promoting == 0) {
            return change(wanted.voters(), wanted.learners());
        }
        return change(now.voters(), wanted.learners())
            .thenCompose(removed -> change(wanted.voters(), wanted.learners())
                // A node that has not caught up becomes a learner again.
                .exceptionallyCompose(e -> change(now.voters(), now.learners()).thenCompose(restored -> CompletableFuture.failedStage(e))))
            .whenComplete((result, e) -> promoting = 0);
    }

    private CompletionStage<Void> change(List<Integer> voters, List<Integer> learners) {
        return call(done -> raft.changePeers(addresses.configuration(voters, learners), done));
    }

    @Override
    public Log log() {
        return new Log(storage.snapshotIndex(), storage.firstIndex(), machine.snapshotsLoaded() - ownSnapshots);
    }

    @Override
    public CompletionStage<?> snapshot() {
        return call(raft::snapshot);
    }

    @Override
    public void close() throws InterruptedException {
        service.shutdown();
        service.join();
    }

    private static CompletionStage<Void> call(Consumer<Closure> operation) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        operation.accept(status -> {
            if (status.isOk()) {
                result.complete(null);
            } else {
                result.completeExceptionally(new IllegalStateException(status.toString()));
            }
        });
        return result;
    }
}
