package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.ReadFailure;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests elections, replication, reads and leadership transfers through the interface that the core offers to its host.
 */
class RaftCoreTest {

    private final List<RaftCore> cores = new ArrayList<>();
    private final List<String> names = new ArrayList<>();
    private final List<Effects.ReadReady> readsReady = new ArrayList<>();

    private record Mail(String from, String to, RaftMessage message) {}

    private final ArrayDeque<Mail> mail = new ArrayDeque<>();

    private void start(int members) {
        for (int i = 1; i <= members; i++) {
            names.add("n" + i);
        }
        for (String name : names) {
            cores.add(new RaftCore(
                    RaftConfig.of(name), RestoredState.empty(Configuration.of(names)), 0, 0, new SplittableRandom(7)));
        }
    }

    private RaftCore core(String name) {
        return cores.get(names.indexOf(name));
    }

    private void settle() {
        boolean busy = true;
        while (busy) {
            busy = false;
            for (String name : names) {
                RaftCore core = core(name);
                while (core.hasEffects()) {
                    busy = true;
                    Effects effects = core.takeEffects();
                    for (Effects.Outbound out : effects.messages()) {
                        mail.add(new Mail(name, out.to(), out.message()));
                    }
                    readsReady.addAll(effects.readsReady());
                    if (effects.persist() != null) {
                        core.hardStateDurable(effects.persist());
                    }
                    if (!effects.appends().isEmpty()) {
                        LogEntry last = effects.appends().get(effects.appends().size() - 1);
                        core.durable(last.index(), last.term());
                    }
                }
            }
            for (Mail m = mail.poll(); m != null; m = mail.poll()) {
                busy = true;
                core(m.to).step(m.from, m.message);
            }
        }
    }

    @Test
    void aSingleVoterElectsItselfCommitsAndReads() {
        start(1);
        core("n1").campaign();
        settle();
        assertThat(core("n1").role()).isEqualTo(Role.LEADER);
        assertThat(core("n1").commitIndex()).isEqualTo(1);
        assertThat(core("n1").propose(List.of(bytes("a"), bytes("b")))).isEqualTo(new Proposal.Accepted(2, 1));
        settle();
        assertThat(core("n1").commitIndex()).isEqualTo(3);
        core("n1").read(42);
        settle();
        assertThat(readsReady).containsExactly(new Effects.ReadReady(42, 3, 0));
    }

    @Test
    void threeMembersElectReplicateCommitAndRead() {
        start(3);
        core("n2").campaign();
        settle();
        assertThat(core("n2").role()).isEqualTo(Role.LEADER);
        assertThat(core("n1").leader()).isEqualTo("n2");
        assertThat(core("n2").propose(List.of(bytes("a")))).isEqualTo(new Proposal.Accepted(2, 1));
        assertThat(core("n1").propose(List.of(bytes("x")))).isEqualTo(new Proposal.NotLeader("n2"));
        settle();
        assertThat(core("n2").commitIndex()).isEqualTo(2);
        core("n3").read(5);
        settle();
        assertThat(readsReady).containsExactly(new Effects.ReadReady(5, 2, 0));
        assertThat(core("n3").commitIndex()).isEqualTo(2);
        for (RaftCore core : cores) {
            core.tick(60_000_000, 60);
        }
        settle();
        assertThat(core("n1").committedEntries(1, 10, 1_000))
                .containsExactly(
                        new LogEntry(1, 1, EntryKind.NOOP, new byte[0]),
                        new LogEntry(2, 1, EntryKind.COMMAND, bytes("a")));
    }

    @Test
    void aVoterWithALiveLeaderIgnoresVoteRequests() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.campaign("n3");
        c.settle();
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
        assertThat(c.core("n3").leader()).isNull();
        c.core("n2").step("n3", new RaftMessage.VoteRequest(9, 99, 9, false));
        assertThat(c.core("n2").term()).isEqualTo(1);
        c.core("n1").step("n3", new RaftMessage.VoteRequest(9, 99, 9, false));
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
        c.pass(100);
        c.settle();
        assertThat(c.core("n3").leader()).isEqualTo("n1"); // The next heartbeat restores the leader.
    }

    @Test
    void aHintThatTheLeaderIsGoneStartsAnElectionWithinAHeartbeat() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.crash("n1");
        c.core("n2").peerReachable("n1", false);
        c.core("n3").peerReachable("n1", false);
        for (int i = 0; i < 11; i++) {
            c.pass(10);
            c.settle();
        }
        assertThat(List.of(c.core("n2").role(), c.core("n3").role())).contains(Role.LEADER);
    }

    @Test
    void aFalseHintIsWithdrawnByTheLeadersNextMessage() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.core("n2").peerReachable("n1", false);
        c.pass(100); // The leader sends a heartbeat, and n2 may have started a pre-vote.
        c.settle();
        assertThat(c.core("n2").leader()).isEqualTo("n1");
        for (int i = 0; i < 30; i++) {
            c.pass(50);
            c.settle();
        }
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
        assertThat(c.core("n1").term()).isEqualTo(1);
    }

    @Test
    void aLeaderThatReachesNoMajorityStepsDownAtOnce() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.core("n1").peerReachable("n2", false);
        c.pass(10);
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
        c.core("n1").peerReachable("n3", false);
        c.pass(10);
        assertThat(c.core("n1").role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void thePreferredLeaderCampaignsFirst() {
        for (int seed = 0; seed < 50; seed++) {
            RaftConfig template = RaftConfig.of("x");
            for (String self : List.of("n1", "n2", "n3")) {
                RaftConfig config = new RaftConfig(
                        self,
                        1_000,
                        100,
                        template.maxEntriesPerAppend(),
                        template.maxBytesPerAppend(),
                        template.maxInFlightAppends(),
                        template.maxInFlightBytes(),
                        template.maxUncommittedEntries(),
                        template.maxUncommittedBytes(),
                        template.maxCachedEntryBytes(),
                        "n2");
                RaftCore core = new RaftCore(
                        config,
                        RestoredState.empty(Configuration.of(List.of("n1", "n2", "n3"))),
                        0,
                        0,
                        new SplittableRandom(seed));
                if (self.equals("n2")) {
                    assertThat(core.nextDeadlineNanos()).isBetween(1_000L, 1_199L);
                } else {
                    assertThat(core.nextDeadlineNanos()).isBetween(1_500L, 1_999L);
                }
            }
        }
    }

    @Test
    void largeProposalsDoNotBlockSmallProposals() {
        RaftConfig config = new RaftConfig("n1", 1_000, 100, 10, 100_000, 3, 100_000, 50, 100_000, 100_000, null);
        ScriptedCluster c = new ScriptedCluster(3, 10, config);
        c.elect("n1");
        assertThat(c.propose("n1", "x".repeat(99_000))).isInstanceOf(Proposal.Accepted.class);
        assertThat(c.propose("n1", "x".repeat(5_000))).isEqualTo(new Proposal.Overloaded());
        assertThat(c.propose("n1", "x".repeat(1_000))).isInstanceOf(Proposal.Accepted.class);
    }

    @Test
    void proposalsBeyondTheUncommittedLimitAreRejectedWithoutAppending() {
        RaftConfig small = new RaftConfig("n1", 1_000, 100, 10, 100_000, 3, 100_000, 5, 1_000, 5_000, null);
        ScriptedCluster c = new ScriptedCluster(3, 10, small);
        c.elect("n1");
        c.isolate("n1");
        assertThat(c.propose("n1", "a", "b", "c", "d")).isInstanceOf(Proposal.Accepted.class);
        assertThat(c.propose("n1", "e", "f")).isEqualTo(new Proposal.Overloaded());
        assertThat(c.core("n1").lastIndex()).isEqualTo(5);
        assertThat(c.propose("n1", "e")).isInstanceOf(Proposal.Accepted.class);
        c.heal("n1");
        c.pass(100);
        c.settle();
        assertThat(c.propose("n1", "x".repeat(800))).isInstanceOf(Proposal.Accepted.class);
        assertThat(c.propose("n1", "x".repeat(200))).isEqualTo(new Proposal.Overloaded());
        c.settle();
        // A lone proposal may be larger.
        assertThat(c.propose("n1", "x".repeat(5_000))).isInstanceOf(Proposal.Accepted.class);
    }

    @Test
    void aLeaderWithASlowDiskLimitsItsUnwrittenEntries() {
        RaftConfig small = new RaftConfig("n1", 1_000, 100, 10, 100_000, 3, 100_000, 100, 1_000, 5_000, null);
        ScriptedCluster c = new ScriptedCluster(3, 10, small);
        c.elect("n1");
        c.holdWrites("n1");
        int accepted = 0;
        while (c.propose("n1", "x".repeat(400)) instanceof Proposal.Accepted && accepted < 1_000) {
            accepted++;
            c.settle();
        }
        assertThat(accepted).isBetween(10, 15);
        assertThat(c.core("n1").commitIndex())
                .as("the two followers form a majority")
                .isEqualTo(c.core("n1").lastIndex());
        assertThat(c.propose("n1", "x".repeat(400))).isEqualTo(new Proposal.Overloaded());
        c.releaseWrites("n1");
        c.settle();
        assertThat(c.propose("n1", "x".repeat(400))).isInstanceOf(Proposal.Accepted.class);
    }

    /**
     * A node must detect a silent peer even if its timer ticks are always late. Ticks are always late if the tick
     * interval is almost as long as the election timeout.
     */
    @Test
    void aNodeWhoseTicksAreAlwaysLateStillDetectsSilence() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.isolate("n1");
        for (int i = 0; i < 50; i++) {
            for (String name : List.of("n1", "n2", "n3")) {
                // Each tick comes more than a heartbeat interval after the deadline.
                c.nowNanos = Math.max(c.nowNanos, c.core(name).nextDeadlineNanos() + 110 * ScriptedCluster.MILLI);
            }
            c.pass(10);
            c.settle();
        }
        assertThat(c.core("n1").role()).as("the role of the isolated leader").isNotEqualTo(Role.LEADER);
        // The followers tick in lockstep here, so they may split the vote forever.
        assertThat(List.of(c.core("n2").role(), c.core("n3").role()))
                .isNotEqualTo(List.of(Role.FOLLOWER, Role.FOLLOWER));
    }

    @Test
    void aBusyGroupSendsOneAppendAndOneAckPerBatchAndFollower() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.transcript();
        for (int i = 0; i < 50; i++) {
            c.propose("n1", "a", "b", "c");
            c.settle();
        }
        assertThat(c.transcript().lines().count()).isEqualTo(50 * 4);
    }

    /**
     * All Raft groups send their heartbeats at the same moments, regardless of each group's last activity. A node can
     * therefore batch the heartbeats of its groups.
     */
    @Test
    void idleGroupsSendTheirHeartbeatsAtTheSameTime() {
        for (int phase = 0; phase < 100; phase += 10) {
            ScriptedCluster c = new ScriptedCluster(3);
            c.pass(phase);
            c.elect("n1");
            c.pass(300 - c.nowNanos / ScriptedCluster.MILLI % 100);
            c.settle();
            for (int i = 0; i < 3; i++) {
                c.transcript();
                c.pass(90);
                c.settle();
                assertThat(c.transcript()).isEmpty();
                c.pass(10);
                c.settle();
                assertThat(c.transcript().lines().count()).isEqualTo(4);
            }
        }
    }

    @Test
    void anIdleGroupSendsOnlyHeartbeats() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.pass(200);
        c.settle();
        c.transcript();
        for (int i = 0; i < 100; i++) {
            c.pass(10);
            c.settle();
        }
        assertThat(c.transcript().lines().count()).isEqualTo(10 * 4);
    }

    @Test
    void aFollowersReadEndsWhenTheLeaderIsGone() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.isolate("n1");
        c.read("n2", 1);
        c.pass(2_000);
        assertThat(c.readsFailed).hasSize(1);
        c.read("n2", 2);
        assertThat(c.readsFailed).hasSize(2);
        assertThat(c.readsFailed.get(1)).isEqualTo(new Effects.ReadFailed(2, ReadFailure.NO_LEADER, null));
    }

    @Test
    void aFollowerRepeatsALostReadIndexRequest() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        c.read("n2", 1);
        c.take("n2", "n1");
        c.pass(100);
        c.settle();
        assertThat(c.readsReady).hasSize(1);
    }

    @Test
    void aPausedLeaderWaitsForResponsesBeforeItStepsDown() {
        ScriptedCluster c = new ScriptedCluster(3);
        c.elect("n1");
        RaftCore leader = c.core("n1");
        leader.tick(c.nowNanos + 5_000 * ScriptedCluster.MILLI, 5_000);
        assertThat(leader.role()).isEqualTo(Role.LEADER);
        for (int i = 0; i < 110; i++) {
            leader.tick(c.nowNanos + (5_000 + i * 10) * ScriptedCluster.MILLI, 5_000);
        }
        assertThat(leader.role()).isEqualTo(Role.FOLLOWER); // No follower answered within the grace period.
    }

    @Test
    void theSameSeedProducesTheSameRun() {
        for (int seed = 1; seed <= 20; seed++) {
            SimCluster one = new SimCluster(seed, SimMutation.NONE);
            SimCluster two = new SimCluster(seed, SimMutation.NONE);
            one.run();
            two.run();
            assertThat(two.eventsRun).isEqualTo(one.eventsRun);
            assertThat(two.nodes.toString()).isEqualTo(one.nodes.toString());
            for (int i = 0; i < one.nodes.size(); i++) {
                assertThat(two.nodes.get(i).disk.log.entries())
                        .isEqualTo(one.nodes.get(i).disk.log.entries());
            }
        }
    }

    @Test
    void contradictionsInTheSettingsAreNamed() {
        assertThatThrownBy(() -> new RaftConfig("a", 100, 60, 1, 1, 1, 1, 1, 1, 1, null))
                .hasMessageContaining("electionTimeoutNanos 100")
                .hasMessageContaining("heartbeatIntervalNanos 60");
        assertThatThrownBy(() -> new RaftConfig("a", 100, 50, 1, 0, 1, 1, 1, 1, 1, null))
                .hasMessageContaining("maxBytesPerAppend 0");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void appliedEntriesLeaveTheMemoryOnceEveryFollowerHasThem() {
        ScriptedCluster three = new ScriptedCluster(3);
        three.elect("n1");
        RaftCore leader = three.core("n1");
        three.holdWrites("n3");
        three.propose("n1", Collections.nCopies(1_000, "a").toArray(String[]::new));
        three.settle();
        leader.applied(999);
        assertThat(leader.committedEntries(2, 1, 100))
                .as("an entry that n3 has not acknowledged stays cached")
                .hasSize(1);

        three.releaseWrites("n3");
        three.settle();
        leader.applied(1_000);
        assertThat(leader.committedEntries(1_000 - RaftCore.SPARE_ENTRIES, 1, 100))
                .isEmpty();
        assertThat(leader.committedEntries(1_001 - RaftCore.SPARE_ENTRIES, 1, 100))
                .hasSize(1);
    }
}
