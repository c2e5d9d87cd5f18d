package raftrig.gateway;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * One node's part of a Raft group. The front end's single thread calls {@link #propose}, {@link #flush},
 * {@link #confirm} and {@link #leadership}, which must not block. Other threads call the remaining methods.
 */
public interface Replica {
    /** Who leads. Node numbers count from 1, and 0 means that no leader is known. */
    record Leadership(int leader, long term) {}

    /** The last entry of the newest snapshot, the first entry of the log, and the snapshots received from a leader. */
    record Log(long snapshot, long first, long snapshotsInstalled) {}

    /** The most writes, and bytes of their commands, that may be in the library at once. */
    record Capacity(int writes, long bytes) {}

    /**
     * Submits one command as one log entry. The buffer is reused after the call, so the adapter copies the command. It
     * ends the write exactly once through the sink, on any thread and possibly during this call. The front end has
     * checked the size, and that this node led a moment ago.
     */
    void propose(Sink sink, long ticket, byte[] buffer, int offset, int length);

    /** Follows the proposals of one round of the front end, for an adapter that submits them together. */
    default void flush() {}

    /** At this bound the front end stops reading, so that a library with a fixed queue never rejects for overload. */
    default Capacity capacity() {
        return new Capacity(1 << 17, 128 << 20);
    }

    /** The supported read levels, including {@link Read#LOCAL}. */
    List<Read> reads();

    /**
     * Completes when the store satisfies the level for all reads that arrived before this call. Concurrent reads share
     * a call, and calls overlap. It is also called on followers, but never for {@link Read#LOCAL}. After a failure or
     * {@link #confirmTimeoutNs}, the reads are rejected.
     */
    CompletionStage<?> confirm(Read level);

    /** Bounds a confirmation, because a leader that has lost its quorum may never answer. */
    default long confirmTimeoutNs() {
        return 1_000_000_000;
    }

    /**
     * Is called before each response, so it must be cheap. A node that rejects a write because it does not lead must not
     * claim to lead by then. After a change, the adapter calls {@link Node#leadershipChanged}.
     */
    Leadership leadership();

    /**
     * Starts a new cluster's first election without waiting for a timeout. It returns false, and does nothing, if this
     * node has seen an election.
     */
    default boolean campaign() {
        throw new UnsupportedOperationException("this server does not campaign on request");
    }

    /**
     * Starts a transfer from this leader to another voter. The front end then waits until that node leads, and meanwhile
     * rejects writes and reports no leader.
     */
    CompletionStage<?> transferLeader(int to);

    /** The node's newest configuration, which is empty on a spare that has not joined. */
    Members members();

    /**
     * Completes when the configuration is committed. This node leads, and {@code wanted} differs from {@link #members} in
     * at most one node: a new learner, a new voter, or a removed member. It is equal if a step is repeated.
     */
    CompletionStage<?> changeMembers(Members wanted);

    Log log();

    /**
     * Takes a snapshot and compacts the log. It is called on all nodes when {@link Node#snapshotEntries} are due, one
     * call at a time. If it ends without {@link Store#snapshot} having been called, it is repeated after 100 ms.
     */
    CompletionStage<?> snapshot();

    /** Stops the library. The process ends afterwards, or after 8 s. */
    void close() throws Exception;
}
