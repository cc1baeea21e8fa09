package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.model.Effects;
import org.junit.jupiter.api.Test;

/**
 * Tests when a follower's ReadIndex request is enough to confirm that the leader is still the leader. In that case, the
 * leader needs no heartbeat round for the read.
 */
class FollowerReadTest {

    private static ScriptedCluster ledByN1(int voters) {
        ScriptedCluster cluster = new ScriptedCluster(voters);
        cluster.elect("n1");
        cluster.propose("n1", "a");
        cluster.settle();
        return cluster;
    }

    private static void roundTrip(ScriptedCluster cluster, String reader) {
        cluster.read(reader, 1);
        cluster.deliver(reader, "n1");
        cluster.deliver("n1", reader);
    }

    @Test
    void aFollowerInAGroupOfThreeNeedsOnlyOneRoundTrip() {
        ScriptedCluster cluster = ledByN1(3);
        roundTrip(cluster, "n2");
        assertThat(cluster.readsReady).extracting(Effects.ReadReady::index).containsExactly(2L);
        assertThat(cluster.mail).isEmpty();
    }

    @Test
    void aFollowerInAGroupOfFourWaitsForAReadIndexRound() {
        ScriptedCluster cluster = ledByN1(4);
        roundTrip(cluster, "n2");
        assertThat(cluster.readsReady).isEmpty();
        cluster.settle();
        assertThat(cluster.readsReady).hasSize(1);
    }

    @Test
    void aLearnerWaitsForAReadIndexRound() {
        ScriptedCluster cluster = ledByN1(3);
        cluster.addLearner("n1", "n4");
        roundTrip(cluster, "n4");
        assertThat(cluster.readsReady).isEmpty();
        cluster.settle();
        assertThat(cluster.readsReady).hasSize(1);
    }

    @Test
    void keysExpireByAClockThatWasReadAfterTheRequestCame() {
        ScriptedCluster cluster = ledByN1(3);
        cluster.read("n2", 1);
        cluster.take("n2", "n1").forEach(mail -> cluster.core("n1").step("n2", mail.message()));
        cluster.pass(10);
        cluster.settle();
        assertThat(cluster.readsReady)
                .extracting(Effects.ReadReady::leaderWallMillis)
                .containsExactly(10L);
    }
}
