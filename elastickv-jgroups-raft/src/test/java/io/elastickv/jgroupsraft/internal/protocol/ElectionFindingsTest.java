package io.elastickv.jgroupsraft.internal.protocol;

import static io.elastickv.jgroupsraft.internal.protocol.Finding.Rule.require;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.protocols.raft.election.VoteResponse;

/** The findings about elections. */
final class ElectionFindingsTest extends Scenario {

    @Finding
    void aLateVoteDoesNotCreateASecondLeader(Variant variant) throws Exception {
        start(variant, 3);
        List<Envelope> late = new ArrayList<>();
        a.campaign(() -> {
            countOwnVote(a);
            deliver(a, b);
            late.addAll(take(b, a));
        });
        assertThat(late).anyMatch(envelope -> envelope.has(VoteResponse.class));
        assertThat(a.raft.isLeader()).isFalse();

        // A's next request for votes reaches no other node. However, the vote that B sent in the earlier term now
        // arrives at A.
        a.campaign(() -> {
            countOwnVote(a);
            deliver(late);
        });
        elect(b, c);
        assertThat(b.raft.currentTerm()).isEqualTo(a.raft.currentTerm());
        require(
                "A term has at most one leader.",
                () -> assertThat(a.raft.isLeader()).isFalse());

        assertRecovers();
    }

    @Finding
    void aNodeVotesOncePerTermAlthoughItStoresAnOlderEntryAndRestarts(Variant variant) throws Exception {
        start(variant, 3);
        a.submit("old");
        List<Envelope> request = delayedVoteRequestFromCToB();
        elect(a, b);
        assertThat(a.raft.currentTerm()).isEqualTo(c.raft.currentTerm());
        sendRange(a, b, a.indexOf("old"), a.indexOf("old"));
        deliver(a, b);
        assertThat(b.stored()).containsExactly("old");

        restart(b);
        requireThatBIgnores(request);
        assertRecovers("old");
    }

    @Finding
    void aVoteSurvivesAPowerFailure(Variant variant) throws Exception {
        start(variant, 3);
        b.raft.logUseFsync(true);
        List<Envelope> request = delayedVoteRequestFromCToB();
        elect(a, b);
        assertThat(a.raft.currentTerm()).isEqualTo(c.raft.currentTerm());

        b.cutPower();
        restart(b);
        requireThatBIgnores(request);
        assertRecovers();
    }

    @Finding
    void aVoterThatLeavesTheViewDoesNotElectALeaderWithoutItsEntries(Variant variant) throws Exception {
        start(variant, 3);
        lead(c);
        commit("acknowledged", c, b);

        a.campaign(() -> {
            countOwnVote(a);
            deliver(a, b);
            List<Envelope> vote = take(b, a);
            assertThat(vote).anyMatch(envelope -> envelope.has(VoteResponse.class));
            deliver(vote);
            a.see(List.of(a.address, c.address));
        });
        assertThat(a.stored()).isEmpty();
        require(
                "A node that lacks a committed entry does not become the leader.",
                () -> assertThat(a.raft.isLeader()).isFalse());

        assertRecovers("acknowledged");
    }

    @Finding
    void aVoteThatIsRequestedDuringAnAppendCountsTheAppendedEntry(Variant variant) throws Exception {
        start(variant, 3);
        CompletableFuture<?> write = a.write("acknowledged");
        c.campaign(() -> {
            countOwnVote(c);
            List<Envelope> request = take(c, b);
            // JGroups delivers the request on another thread, at the moment when B is about to write the entry.
            b.beforeNextAppend = () -> deliver(request);
            roundTrip(a, b);
            assertThat(b.raft.currentTerm()).isEqualTo(c.raft.currentTerm());
            deliver(b, c);
        });
        assertThat(write).isCompleted();
        assertThat(c.stored()).isEmpty();
        require(
                "A node that lacks a committed entry does not become the leader.",
                () -> assertThat(c.raft.isLeader()).isFalse());

        assertRecovers("acknowledged");
    }

    /** Delivers the messages that the stock ELECTION sends to its own node. */
    private void countOwnVote(SteppedNode coordinator) {
        exchange(Envelope::isAboutElection, List.of(coordinator));
    }

    private List<Envelope> delayedVoteRequestFromCToB() {
        c.campaign(() -> {});
        List<Envelope> request = take(c, b);
        assertThat(request).anyMatch(envelope -> envelope.has(VoteRequest.class));
        return request;
    }

    private void requireThatBIgnores(List<Envelope> voteRequest) {
        dropAll();
        deliver(voteRequest);
        require(
                "A node votes at most once in a term.",
                () -> assertThat(take(b, c)).noneMatch(envelope -> envelope.has(VoteResponse.class)));
    }
}
