package io.elastickv.jgroupsraft.internal.protocol;

import static io.elastickv.jgroupsraft.internal.protocol.Finding.Rule.require;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The findings about replicating and committing entries. */
final class CommitFindingsTest extends Scenario {

    /** This is figure 8 of the Raft paper, with three nodes. */
    @Finding
    void twoLeadersNeverCommitDifferentEntriesAtOneIndex(Variant variant) throws Exception {
        start(variant, 3);
        a.submit("x");
        elect(c, b);
        c.submit("y");

        elect(a, b);
        sendRange(a, b, a.indexOf("x"), a.indexOf("x"));
        roundTrip(a, b);
        assertThat(b.stored())
                .as("a majority stores x, an entry of an earlier term")
                .containsExactly("x");

        // C wins, because its last entry has a higher term than x.
        elect(c, b);
        settle(c, b);
        assertThat(c.applied()).containsExactly("y");
        require(
                "An entry that a later leader can replace is not committed.",
                () -> assertThat(a.applied()).doesNotContain("x"));

        assertRecovers("y");
    }

    @Finding
    void aFollowerCommitsOnlyWhatItsLeaderHas(Variant variant) throws Exception {
        start(variant, 3);
        lead(b);
        b.submit("y");
        elect(a, c);
        commit("x", a, c);
        assertThat(a.raft.commitIndex()).isGreaterThanOrEqualTo(b.indexOf("y"));

        // For a read or a heartbeat, the leader sends requests without entries. These requests carry the commit index.
        CompletableFuture<List<String>> unused = a.read();
        a.resend();
        List<Envelope> requests =
                take(a, b).stream().filter(Envelope::isAppendWithoutEntries).toList();
        assertThat(requests).isNotEmpty();
        deliver(requests);
        require(
                "A follower commits only entries that it has compared with the leader's log.",
                () -> assertThat(b.applied()).isEmpty());

        assertRecovers("x");
    }

    @Finding
    void aFollowerAcknowledgesOnlyWhatItHasReceived(Variant variant) throws Exception {
        startWithAnUncommittedTailOnB(variant);
        sendRange(a, b, a.indexOf("common"), a.indexOf("common"));
        deliver(a, b);

        CompletableFuture<?> write = a.write("x");
        assertThat(b.log().lastAppended()).isEqualTo(a.indexOf("x"));
        List<Envelope> response = take(b, a);
        assertThat(response).isNotEmpty();
        deliver(response);
        assertThat(b.stored()).doesNotContain("x");
        require(
                "A write that only the leader stores is not acknowledged.",
                () -> assertThat(write).isNotDone());

        assertRecovers("common", "x");
    }

    @Finding
    void aFollowerStoresTheBatchThatItAcknowledges(Variant variant) throws Exception {
        startWithAnUncommittedTailOnB(variant);
        CompletableFuture<?> write = a.write("x");

        // The first entry of the batch matches B's log, and a later entry does not.
        sendRange(a, b, a.indexOf("common"), a.indexOf("x"));
        roundTrip(a, b);
        assertThat(write).isCompleted();
        require(
                "An acknowledged write is stored by a majority.",
                () -> assertThat(b.stored()).containsExactly("common", "x"));

        assertRecovers("common", "x");
    }

    @Finding
    void aFollowerKeepsACommittedEntryThatMatches(Variant variant) throws Exception {
        start(variant, 5);
        lead(c);
        CompletableFuture<?> write = c.write("committed");
        deliver(c, a);
        c.submit("uncommitted");
        roundTrip(c, b);
        deliver(a, c);
        assertThat(write).isCompleted();
        assertThat(b.applied()).as("B does not know of the commit").isEmpty();

        elect(a, d, e);
        a.submit("three");
        a.submit("four");
        long conflict = b.indexOf("uncommitted");
        assertThat(a.log().get(conflict).term())
                .isNotEqualTo(b.log().get(conflict).term());
        sendRange(a, b, conflict + 1, conflict + 1);
        deliver(a, b);
        assertThat(take(b, a)).isNotEmpty();
        require(
                "A follower deletes nothing before the first entry that differs from the leader's entry.",
                () -> assertThat(b.stored()).contains("committed"));

        assertRecovers("committed", "three", "four");
    }

    @Finding
    void aRefusedWriteAndAWriteWithAnUnknownOutcomeFailDifferently(Variant variant) throws Exception {
        start(variant, 3);
        CompletableFuture<?> sent = a.write("sent");
        deliver(a, b);
        a.raft.setLeaderAndTerm(null); // ELECTION does this when the view has no majority.
        a.step();
        CompletableFuture<?> refused = a.write("refused");

        elect(b, c);
        settle(b, c);
        assertThat(b.applied()).containsExactly("sent");
        assertThat(sent).isCompletedExceptionally();
        assertThat(refused).isCompletedExceptionally();
        require(
                "A caller can tell a write without effect from a write that may still be committed.",
                () -> assertThat(catchThrowable(sent::join).getCause().toString())
                        .isNotEqualTo(catchThrowable(refused::join).getCause().toString()));

        assertThatThrownBy(sent::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(refused::join).hasCauseInstanceOf(NotLeaderException.class);
        assertRecovers("sent");
    }

    @Finding
    void aNodeStopsWhenItsStateMachineThrows(Variant variant) throws Exception {
        start(variant, 3);
        b.failingCommand = "one";
        commit("one", a, b, c);
        commit("two", a, b, c);
        assertThat(b.stored()).contains("one");
        require(
                "A replica does not skip an entry.",
                () -> assertThat(b.applied()).isEmpty());

        assertThat(b.hasFailed()).isTrue();
        b.failingCommand = "";
        restart(b);
        assertRecovers("one", "two");
    }

    @Finding
    void aNewLeaderWaitsForTheMemberChangeOfItsPredecessor(Variant variant) throws Exception {
        start(variant, 5);
        CompletableFuture<?> first = a.raft.removeServer("E");
        a.step();
        deliver(a, b);
        long firstIndex = a.log().lastAppended();

        // The old leader A has sent the removal of E only to B. Next, B becomes the leader and replicates that removal
        // to C. The removal stays uncommitted, because B knows of only two copies, its own and C's. Two nodes are a
        // majority neither of the five old members nor of the four new members.
        elect(b, c, d);
        assertThat(b.log().get(firstIndex).internal()).isTrue();
        roundTrip(b, c);
        long before = b.log().lastAppended();
        CompletableFuture<?> second = b.raft.removeServer("A");
        b.step();
        assertThat(first).isNotDone();
        assertThat(b.raft.commitIndex()).isLessThan(firstIndex);
        require(
                "Only one member change is uncommitted at a time.",
                () -> assertThat(b.log().lastAppended()).isEqualTo(before));

        assertRecovers();
        assertThat(second).isCompleted();
        assertThat(b.raft.members()).containsExactly("B", "C", "D");
    }

    /**
     * Sets up a cluster in which B has uncommitted entries at the end of its log. Afterwards:
     *
     * <ul>
     *   <li>All nodes store the entry "common", but no node knows that this entry is committed.
     *   <li>B has further entries, which reached no other node.
     *   <li>A is the new leader. A's next write gets the same index as B's last entry.
     * </ul>
     */
    private void startWithAnUncommittedTailOnB(Variant variant) throws Exception {
        start(variant, 3);
        lead(b);
        b.submit("common");
        deliver(b, a);
        deliver(b, c);
        elect(a, c);
        while (b.log().lastAppended() <= a.log().lastAppended()) {
            b.submit("y");
        }
        dropAll();
    }
}
