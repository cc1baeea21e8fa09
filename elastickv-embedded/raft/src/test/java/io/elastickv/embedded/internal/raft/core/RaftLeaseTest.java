package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.Effects.ReadReady;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LeaseTimes;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests reads under a leader lease (Ongaro, 6.4.1). Followers promise not to vote for 500 ms, and the leader uses 450
 * ms of that time.
 */
class RaftLeaseTest {

    private static final long LEASE_MILLIS = 500;
    private static final LeaseTimes TIMES =
            new LeaseTimes(LEASE_MILLIS * ScriptedCluster.MILLI, LEASE_MILLIS * ScriptedCluster.MILLI);

    private final ScriptedCluster cluster =
            new ScriptedCluster(3, 100, RaftConfigs.withLeases(RaftConfig.of("n1"), TIMES));

    @BeforeEach
    void aLeaderWithALease() {
        cluster.elect("n1");
        runFor(200);
        cluster.transcript();
    }

    /** Advances the time and delivers all messages. */
    private void runFor(long millis) {
        for (long i = 0; i < millis; i += 10) {
            cluster.pass(10);
            cluster.settle();
        }
    }

    private void assertServedAtOnce(String node, long context) {
        cluster.read(node, context);
        assertThat(cluster.readsReady).extracting(ReadReady::context).contains(context);
        assertThat(cluster.mail).isEmpty();
    }

    private void reportUnreachable(String gone) {
        for (String other : List.of("n1", "n2", "n3")) {
            if (!other.equals(gone)) {
                cluster.core(other).peerReachable(gone, false);
                cluster.drain(other);
            }
        }
    }

    @Test
    void theLeaderReadsWithoutAReadIndexRound() {
        assertServedAtOnce("n1", 1);
        runFor(5_000);
        assertServedAtOnce("n1", 2);
    }

    @Test
    void aFollowerGetsItsReadPointInOneRoundTrip() {
        cluster.read("n2", 1);
        cluster.deliver("n2", "n1");
        cluster.deliver("n1", "n2");
        assertThat(cluster.readsReady).extracting(ReadReady::context).containsExactly(1L);
        assertThat(cluster.take("n1", "n3")).isEmpty();
    }

    @Test
    void theLeaderNeedsConfirmationAfterItsLeaseExpires() {
        cluster.isolate("n1");
        cluster.pass(300);
        cluster.read("n1", 1);
        assertThat(cluster.readsReady).hasSize(1);
        cluster.pass(150);
        cluster.read("n1", 2);
        assertThat(cluster.readsReady).hasSize(1);
        cluster.heal("n1");
        runFor(100);
        assertThat(cluster.readsReady).hasSize(2);
        assertServedAtOnce("n1", 3);
    }

    @Test
    void readsAreAnsweredInOrderWhenTheLeaseIsRenewed() {
        cluster.pass(100);
        cluster.deliver("n1", "n2");
        List<ScriptedCluster.Mail> late = cluster.take("n2", "n1");
        cluster.isolate("n1");
        cluster.pass(400);
        cluster.read("n1", 1);
        assertThat(cluster.readsReady).isEmpty();
        cluster.core("n1").read(2);
        late.forEach(cluster::deliver);
        assertThat(cluster.readsReady).extracting(ReadReady::context).containsExactly(1L, 2L);
    }

    @Test
    void theLeaseIsNotUsedWithoutAFreshClockReading() {
        cluster.core("n1").read(1);
        Effects effects = cluster.core("n1").takeEffects();
        assertThat(effects.readsReady()).isEmpty();
        assertThat(effects.messages()).hasSize(2); // A ReadIndex round.
    }

    @Test
    void theLeaseIsCheckedAgainstTheLatestClockReading() {
        RaftCore leader = cluster.core("n1");
        leader.read(1);
        // The event loop was paused after it passed the time to the core.
        assertThat(leader.takeEffects(cluster.nowNanos + TIMES.askedNanos()).readsReady())
                .isEmpty();
    }

    @Test
    void followersElectNoLeaderBeforeTheirPromiseExpires() {
        cluster.crash("n1");
        reportUnreachable("n1");
        for (int passed = 0; passed < LEASE_MILLIS - 100; passed += 50) {
            cluster.campaign("n2");
            cluster.campaign("n3");
            runFor(50);
            assertThat(cluster.core("n2").term()).isEqualTo(1);
            assertThat(cluster.core("n3").term()).isEqualTo(1);
        }
        runFor(400);
        assertThat(List.of(cluster.core("n2").role(), cluster.core("n3").role()))
                .containsExactlyInAnyOrder(Role.LEADER, Role.FOLLOWER);
    }

    @Test
    void aPromiseHoldsAgainstEveryCandidate() {
        cluster.isolate("n1");
        reportUnreachable("n1");
        RaftMessage.VoteRequest request = new RaftMessage.VoteRequest(9, 100, 8, false);
        cluster.core("n2").step("n3", request);
        cluster.drain("n2");
        assertThat(cluster.core("n2").term()).isEqualTo(1);
        // A follower's promise not to vote during the leader's lease must survive a change of term. Raise n2's term to
        // 9 with a message that is not a vote request, and then ask for its vote in term 9. n2 must still refuse.
        cluster.core("n2").step("n3", new RaftMessage.VoteResponse(9, false));
        cluster.core("n2").step("n3", request);
        cluster.drain("n2");
        assertThat(cluster.durableState("n2")).isEqualTo(new HardState(9, null));
    }

    @Test
    void aPromiseOutlastsARestart() {
        cluster.isolate("n1");
        for (String node : List.of("n2", "n3")) {
            cluster.crash(node);
            cluster.start(node);
        }
        cluster.campaign("n2");
        runFor(LEASE_MILLIS - 10);
        cluster.campaign("n2");
        cluster.settle();
        assertThat(cluster.core("n2").term()).isEqualTo(1);
        runFor(10);
        cluster.campaign("n2");
        cluster.settle();
        assertThat(cluster.core("n2").role()).isEqualTo(Role.LEADER);
    }

    @Test
    void aTransferEndsTheLeaseAndDoesNotWaitForPromises() {
        cluster.core("n1").transferLeadership("n2");
        cluster.drain("n1");
        List<ScriptedCluster.Mail> order = cluster.take("n1", "n2");
        assertThat(order).extracting(ScriptedCluster.Mail::message).contains(new RaftMessage.TimeoutNow(1));
        cluster.mail.clear();
        cluster.read("n1", 1);
        assertThat(cluster.readsReady).isEmpty();
        order.forEach(cluster::deliver);
        cluster.settle();
        assertThat(cluster.core("n2").role()).isEqualTo(Role.LEADER);
    }

    @Test
    void aTransferThatFailedLeavesTheLeaderWithoutALeaseInItsTerm() {
        cluster.isolate("n2");
        cluster.core("n1").transferLeadership("n2");
        cluster.drain("n1");
        runFor(2_000);
        assertThat(cluster.core("n1").role()).isEqualTo(Role.LEADER);
        cluster.read("n1", 1);
        assertThat(cluster.readsReady).isEmpty();
        cluster.settle();
        assertThat(cluster.readsReady).hasSize(1);
    }

    @Test
    void aFollowerWithLeasesDisabledPromisesNothing() {
        ScriptedCluster plain = new ScriptedCluster(3);
        RaftMessage asking = new RaftMessage.AppendRequest(1, 0, 0, 0, 0, List.of(), 5, 500_000);
        plain.core("n2").step("n1", asking);
        plain.drain("n2");
        assertThat(plain.take("n2", "n1"))
                .extracting(ScriptedCluster.Mail::message)
                .containsExactly(new RaftMessage.AppendResponse(1, 0, true, 0, 0, 0, 0, 0));
    }

    @Test
    void aFollowerRejectsALeaseLongerThanItsConfiguredMaximum() {
        RaftMessage asking =
                new RaftMessage.AppendRequest(1, 1, 1, 1, 0, List.of(), 9_000_000, LEASE_MILLIS * 1_000 + 1);
        cluster.core("n2").step("n1", asking);
        cluster.drain("n2");
        assertThat(((RaftMessage.AppendResponse) cluster.mail.get(0).message()).grantedRequest())
                .isLessThan(9_000_000);
    }

    @Test
    void aSingleVoterRestartsWithoutWaitingForAPromise() {
        ScriptedCluster one = new ScriptedCluster(1, 100, RaftConfigs.withLeases(RaftConfig.of("n1"), TIMES));
        one.elect("n1");
        one.crash("n1");
        one.start("n1");
        one.elect("n1");
    }
}
