import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.NetUtils;

/**
 * A leader stops replicating to a member that it added as a listener, once a later setConfiguration times out:
 * LeaderStateImpl.checkStaging marks only followers as caught up, and the failure removes every other sender.
 *
 * <p>The program exits with 0 while Ratis has this bug. It needs only ratis-server, ratis-grpc and
 * ratis-metrics-default with their dependencies: {@code java -cp CLASSPATH DroppedListener.java}.
 */
public final class DroppedListener {
    private static final long PATIENCE_S = 120;
    private static final int MAX_ATTEMPTS = 10;

    private final RaftGroupId groupId = RaftGroupId.randomId();
    private final RaftPeer voter = peer("voter", RaftPeerRole.FOLLOWER);
    private final RaftPeer listener = peer("listener", RaftPeerRole.LISTENER);
    private final List<RaftServer> servers = new ArrayList<>();

    private DroppedListener() {}

    public static void main(String[] args) throws Exception {
        for (boolean addedLater : List.of(true, false)) {
            // A cold JVM can miss the staging timeout of 900 ms. If the listener already has the only entry by then,
            // a second setConfiguration never returns, so the next attempt needs a new cluster.
            for (int attempts = 1; !new DroppedListener().attempt(addedLater); attempts++) {
                if (attempts == MAX_ATTEMPTS) {
                    throw new AssertionError("the listener did not join");
                }
            }
        }
    }

    private boolean attempt(boolean addedLater) throws Exception {
        Path storage = Files.createTempDirectory("dropped-listener");
        try {
            return run(storage, addedLater);
        } finally {
            for (RaftServer server : servers) {
                server.close();
            }
            FileUtils.deleteFully(storage);
        }
    }

    /** Returns false if the listener did not join in time. */
    private boolean run(Path storage, boolean addedLater) throws Exception {
        List<RaftPeer> founders = addedLater ? List.of(voter) : List.of(voter, listener);
        start(listener, addedLater ? List.of() : founders, storage);
        RaftServer.Division leader = start(voter, founders, storage).getDivision(groupId);
        long began = System.nanoTime();
        while (!leader.getInfo().isLeaderReady()) {
            if (System.nanoTime() - began > TimeUnit.SECONDS.toNanos(PATIENCE_S)) {
                throw new AssertionError("the voter did not become the leader");
            }
            Thread.sleep(10);
        }
        if (!setListeners(leader, List.of(listener))) {
            return false;
        }
        expect("before the failed change", true, leader);

        if (setListeners(leader, List.of(listener, peer("absent", RaftPeerRole.LISTENER)))) {
            throw new AssertionError("a node that does not run has joined");
        }
        expect(addedLater ? "after the failed change" : "control, the same with a founding listener", !addedLater, leader);
        return true;
    }

    private void expect(String when, boolean wanted, RaftServer.Division leader) {
        if (leader.getRaftConf().getPeer(listener.getId(), RaftPeerRole.LISTENER) == null) {
            throw new AssertionError(when + ": the listener is no member");
        }
        boolean replicates = leader.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
            .anyMatch(f -> f.getId().getId().equals(listener.getId().toByteString()));
        System.out.println(when + ", the leader replicates to the listener: " + replicates);
        if (replicates != wanted) {
            throw new AssertionError(when + ": expected " + wanted);
        }
    }

    private boolean setListeners(RaftServer.Division leader, List<RaftPeer> listeners) throws Exception {
        SetConfigurationRequest request = new SetConfigurationRequest(ClientId.randomId(), voter.getId(), groupId, 1, List.of(voter), listeners);
        try {
            return leader.getRaftServer().setConfigurationAsync(request).get(PATIENCE_S, TimeUnit.SECONDS).isSuccess();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ReconfigurationTimeoutException) {
                return false;
            }
            throw e;
        }
    }

    private RaftServer start(RaftPeer peer, List<RaftPeer> members, Path storage) throws IOException {
        RaftProperties p = new RaftProperties();
        p.set("raft.server.storage.dir", storage.resolve(peer.getId().toString()).toString());
        p.set("raft.grpc.server.host", "127.0.0.1");
        p.set("raft.grpc.server.port", peer.getAddress().split(":")[1]);
        RaftServer server = RaftServer.newBuilder()
            .setServerId(peer.getId()).setGroup(RaftGroup.valueOf(groupId, members)).setStateMachine(new BaseStateMachine())
            .setProperties(p).setOption(RaftStorage.StartupOption.FORMAT).build();
        servers.add(server);
        server.start();
        return server;
    }

    private static RaftPeer peer(String id, RaftPeerRole role) {
        return RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:" + NetUtils.getFreePort()).setStartupRole(role).build();
    }
}
