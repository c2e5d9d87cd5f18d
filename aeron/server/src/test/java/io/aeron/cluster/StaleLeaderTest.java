package io.aeron.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;

import io.aeron.Counter;
import java.io.File;
import java.io.IOException;
import org.agrona.collections.Int2ObjectHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Shows with Aeron alone that a member follows a leader of term 2 after it has voted in term 3. The test passes while
 * that bug exists. It is in Aeron's package because Election is not public.
 */
class StaleLeaderTest {
    private static final int OLD_LEADER = 0;
    private static final int VOTER = 1;
    private static final int CANDIDATE = 2;
    /** The log position of the voter and the candidate, whose entries are of term 1. */
    private static final long SHORT = 1024;
    /** That of the old leader. */
    private static final long LONG = 1152;

    @Test
    void aVoterFetchesEntriesFromALeaderOfAnEarlierTerm(@TempDir File dir) throws IOException {
        ClusterMember[] members = ClusterMember.parse("0,a:1,a:2,a:3,a:4,a:5|1,b:1,b:2,b:3,b:4,b:5|2,c:1,c:2,c:3,c:4,c:5");
        Int2ObjectHashMap<ClusterMember> byId = new Int2ObjectHashMap<>();
        ClusterMember.addClusterMemberIds(members, byId);
        ConsensusPublisher network = mock(ConsensusPublisher.class);
        ConsensusModuleAgent agent = mock(ConsensusModuleAgent.class);
        try (NodeStateFile votes = new NodeStateFile(dir, true, 0)) {
            ConsensusModule.Context context = new ConsensusModule.Context()
                .clusterClock(() -> 0)
                .epochClock(() -> 0)
                .electionStateCounter(mock(Counter.class))
                .electionCounter(mock(Counter.class))
                .nodeStateFile(votes);
            Election voter = new Election(true, -1, 1, 0, 0, SHORT, members, byId, members[VOTER], network, context, agent);
            voter.doWork(0);

            voter.onRequestVote(1, SHORT, 3, CANDIDATE, ConsensusModule.Configuration.PROTOCOL_SEMANTIC_VERSION);
            verify(network).placeVote(any(), eq(3L), eq(1L), eq(SHORT), eq(CANDIDATE), eq(VOTER), eq(true));

            // Without a unanimous vote, the candidate too waits for this timeout before it announces itself.
            long now = context.electionTimeoutNs();
            voter.doWork(now);
            voter.onNewLeadershipTerm(1, 2, LONG, -1, 2, LONG, LONG, 0, 0, OLD_LEADER, 0, true);
            voter.doWork(now);

            assertEquals(3, votes.candidateTerm().candidateTermId());
            assertEquals(2, voter.leadershipTermId());
            verify(agent).newLogReplication(eq(members[OLD_LEADER].archiveEndpoint()), any(), anyLong(), eq(LONG), anyLong());
        }
    }
}
