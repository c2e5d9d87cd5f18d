package raftrig.ratis;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.util.ProtoUtils;
import raftrig.gateway.Node;
import raftrig.gateway.Peer;

/** Translates node numbers into Ratis's peers, and builds this node's requests to its own server. */
final class Group {
    private static final int CONNECT_MS = 1000;

    final RaftGroupId id;
    final RaftPeerId self;
    private final Node node;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();

    Group(Node node) {
        this.node = node;
        id = RaftGroupId.valueOf(UUID.nameUUIDFromBytes(node.clusterName().getBytes(StandardCharsets.UTF_8)));
        self = peerId(node.id());
    }

    static RaftPeerId peerId(int number) {
        return RaftPeerId.valueOf(Integer.toString(number));
    }

    static int number(RaftPeerId peer) {
        return peer == null ? 0 : Integer.parseInt(peer.toString());
    }

    static List<Integer> numbers(Collection<RaftPeer> peers) {
        return peers.stream().map(peer -> number(peer.getId())).toList();
    }

    /** The configuration of a node without a log. A spare starts as a listener, so that it never stands for election. */
    RaftGroup initial() {
        return RaftGroup.valueOf(id,
            node.isSpare() ? peers(List.of(node.id()), RaftPeerRole.LISTENER) : peers(node.founders().keySet(), RaftPeerRole.FOLLOWER));
    }

    private List<RaftPeer> peers(Collection<Integer> numbers, RaftPeerRole role) {
        return numbers.stream()
            .map(n -> RaftPeer.newBuilder().setId(peerId(n)).setAddress(node.peers().get(n).toString()).setStartupRole(role).build())
            .toList();
    }

    /** Reports whether a node's Raft port accepts connections. */
    boolean isReachable(int number) {
        Peer peer = node.peers().get(number);
        if (peer == null) {
            return false;
        }
        try (Socket socket = new Socket()) {
            socket.bind(new InetSocketAddress(node.self().host(), 0));
            socket.connect(new InetSocketAddress(peer.host(), peer.port()), CONNECT_MS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    RaftClientRequest request(RaftClientRequest.Type type, Message message) {
        return RaftClientRequest.newBuilder()
            .setClientId(client).setServerId(self).setGroupId(id).setCallId(calls.incrementAndGet())
            .setType(type).setMessage(message).build();
    }

    /** The request with which a leader hands over, for an empty log. */
    StartLeaderElectionRequestProto firstElection() {
        return StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(RaftRpcRequestProto.newBuilder()
                .setRequestorId(self.toByteString()).setReplyId(self.toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(id)))
            .setLeaderLastEntry(TermIndexProto.getDefaultInstance()).build();
    }

    TransferLeadershipRequest transfer(int to, long timeoutMs) {
        return new TransferLeadershipRequest(client, self, id, calls.incrementAndGet(), peerId(to), timeoutMs);
    }

    SetConfigurationRequest configuration(Collection<Integer> voters, Collection<Integer> listeners) {
        return new SetConfigurationRequest(client, self, id, calls.incrementAndGet(),
            peers(voters, RaftPeerRole.FOLLOWER), peers(listeners, RaftPeerRole.LISTENER));
    }

    /** Ratis reports some failures in the reply and others by the future. The result fails in both cases. */
    static CompletableFuture<Void> succeeded(CompletableFuture<RaftClientReply> future) {
        return future.thenAccept(reply -> {
            if (!reply.isSuccess()) {
                throw new CompletionException(reply.getException());
            }
        });
    }
}
