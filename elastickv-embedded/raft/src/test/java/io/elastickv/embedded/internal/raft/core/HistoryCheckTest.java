package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.raft.core.model.HistoryReplacedException;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how a follower compares its committed entries with a new leader's log. In every test, all members have
 * committed ten entries of term 1, and n3 has compacted the first eight.
 */
class HistoryCheckTest {

    private final ScriptedCluster c = new ScriptedCluster(3);

    @BeforeEach
    void commitAndCompact() {
        c.elect("n1");
        c.propose("n1", "a", "b", "c", "d", "e", "f", "g", "h", "i");
        heartbeat();
        heartbeat();
        c.compact("n3", 8);
    }

    private void heartbeat() {
        c.pass(100);
        c.settle();
    }

    private void heartbeats(int count) {
        for (int i = 0; i < count; i++) {
            heartbeat();
        }
    }

    /** Delivers an empty append request of term 3 from n2 to n3. */
    private void probe(long prevIndex, long prevTerm, long commitIndex) {
        c.core("n3").step("n2", new AppendRequest(3, prevIndex, prevTerm, commitIndex, 0, List.of()));
        c.drain("n3");
    }

    private void electN2WithoutN3() {
        c.isolate("n3");
        c.core("n1").transferLeadership("n2");
        heartbeat();
        assertThat(c.core("n2").role()).isEqualTo(Role.LEADER);
        c.heal("n3");
    }

    @Test
    void aPauseDuringTheComparisonIsNoProofOfLostData() {
        electN2WithoutN3();
        c.core("n3").step("n2", new AppendRequest(2, 3, 1, 11, 0, List.of()));
        c.drain("n3");
        c.deliver("n3", "n2");

        c.core("n3").tick(c.nowNanos + 60_000 * ScriptedCluster.MILLI, 0);
        c.settle();

        assertThat(c.core("n3").commitIndex()).isEqualTo(11);
    }

    @Test
    void aNewLeaderDoesNotStartFromTheFirstEntryAfterAFollowerWasUnreachable() {
        electN2WithoutN3();
        c.core("n2").peerReachable("n3", false);
        c.core("n2").peerReachable("n3", true);
        c.drain("n2");

        assertThat(c.take("n2", "n3"))
                .map(mail -> ((AppendRequest) mail.message()).prevIndex())
                .containsOnly(10L);
    }

    @Test
    void aFollowerAsksToSkipCompactedEntriesWithoutAcknowledgingThem() {
        probe(3, 1, 10);

        AppendResponse response = (AppendResponse) c.take("n3", "n2").get(0).message();
        assertThat(response.verifiedIndex()).isEqualTo(8);
        assertThat(response.matchIndex()).isZero();
    }

    @Test
    void aLaterTermAtACompactedIndexProvesThatTheLeaderLacksCommittedEntries() {
        assertThatThrownBy(() -> probe(5, 3, 0))
                .isExactlyInstanceOf(IllegalStateException.class)
                .hasMessageContaining("term 3 at index 5")
                .hasMessageContaining("committed index 8");
    }

    @Test
    void aRestartedFollowerDiscardsItsDataOnlyForAnEntryThatTheLeaderHasCommitted() {
        c.restartAcceptingLoss("n3");

        probe(8, 2, 7); // The sender may be a deposed leader.
        AppendResponse response = (AppendResponse) c.take("n3", "n2").get(0).message();
        assertThat(response.matched()).isFalse();
        assertThat(response.rejectHintIndex()).isEqualTo(7);
        probe(8, 2, 7);
        assertThat(c.take("n3", "n2")).isEmpty();

        assertThatThrownBy(() -> probe(8, 2, 8)).isInstanceOf(HistoryReplacedException.class);
    }

    @Test
    void aRestartedFollowerFindsTheConflictEvenIfTheLeaderCannotCommitItsLastEntry() {
        c.propose("n1", Collections.nCopies(100, "lost").toArray(String[]::new));
        heartbeats(2);
        c.compact("n3", 100);
        c.crash("n3");
        for (String name : List.of("n1", "n2")) {
            c.loseMemory(name, 4);
            c.restartAcceptingLoss(name);
        }
        c.campaign("n1");
        heartbeats(100);
        String leader = c.core("n1").role() == Role.LEADER ? "n1" : "n2";
        assertThat(c.core(leader).commitIndex()).isEqualTo(5);
        c.crash(leader.equals("n1") ? "n2" : "n1");
        c.propose(leader, "uncommitted");
        heartbeats(30);

        c.restartAcceptingLoss("n3");

        assertThatThrownBy(() -> heartbeats(300)).isInstanceOf(HistoryReplacedException.class);
    }

    @Test
    void theAcceptanceOfDataLossEndsWhenAFollowerHasRejoined() {
        c.loseMemory("n3", 9);
        c.restartAcceptingLoss("n3");
        assertThat(c.core("n3").acceptsLoss()).isTrue();
        heartbeat();
        heartbeat();

        assertThat(c.core("n3").acceptsLoss()).isFalse();
        assertThatThrownBy(() -> probe(9, 3, 9)).isExactlyInstanceOf(IllegalStateException.class);
    }

    @Test
    void theAcceptanceOfDataLossLastsUntilANewLeaderHasCommittedAnEntry() {
        for (String name : List.of("n1", "n2", "n3")) {
            c.loseMemory(name, 9);
            c.restartAcceptingLoss(name);
        }
        c.holdWrites("n2");
        c.holdWrites("n3");
        c.campaign("n1");
        c.settle();
        assertThat(List.of("n1", "n2", "n3")).allMatch(name -> c.core(name).acceptsLoss());

        c.releaseWrites("n2");
        c.releaseWrites("n3");
        heartbeat();
        heartbeat();

        assertThat(List.of("n1", "n2", "n3")).noneMatch(name -> c.core(name).acceptsLoss());
    }

    @Test
    void messagesThatWaitedDuringAPauseAreHandledBeforeTheElectionTimer() {
        c.pass(100);
        for (long pauseMillis = 1_000; pauseMillis <= 2_200; pauseMillis += 50) {
            c.nowNanos += pauseMillis * ScriptedCluster.MILLI;
            c.core("n3").advanceClock(c.nowNanos);
            assertThat(c.core("n3").role()).isEqualTo(Role.FOLLOWER);

            c.core("n3").step("n1", new AppendRequest(1, 10, 1, 10, 0, List.of()));
            c.core("n3").tick(c.nowNanos, 0);

            assertThat(c.core("n3").leader()).isEqualTo("n1");
        }
    }
}
