package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.util.List;
import org.junit.jupiter.api.Test;

class BallotTest {

    private static final long REMEMBERS = 0;
    /** Marks a voter that may have lost entries of terms up to 7. */
    private static final long FORGOT = 7;

    private static final long LAST_TERM = 5;

    private static Ballot ballot(int voters, long... forgottenUpToTerm) {
        List<String> names = List.of("n1", "n2", "n3", "n4", "n5").subList(0, voters);
        Ballot ballot = new Ballot(new Members("n1", SafetyRules.RAFT, Configuration.of(names)));
        for (int i = 0; i < forgottenUpToTerm.length; i++) {
            ballot.grant(names.get(i), forgottenUpToTerm[i]);
            ballot.grant(names.get(i), forgottenUpToTerm[i]); // A duplicate vote counts once.
        }
        return ballot;
    }

    @Test
    void aMajorityWithIntactLogsElects() {
        assertThat(ballot(3, REMEMBERS).elects(LAST_TERM)).isFalse();
        assertThat(ballot(3, REMEMBERS, REMEMBERS).elects(LAST_TERM)).isTrue();
        assertThat(ballot(3, REMEMBERS, REMEMBERS).isComplete(LAST_TERM)).isTrue();
    }

    @Test
    void aVoterThatMayHaveLostEntriesDoesNotCompleteAMajority() {
        assertThat(ballot(3, REMEMBERS, FORGOT).elects(LAST_TERM)).isFalse();
        assertThat(ballot(3, REMEMBERS, FORGOT, REMEMBERS).elects(LAST_TERM)).isTrue();
        assertThat(ballot(5, FORGOT, FORGOT, REMEMBERS, REMEMBERS).elects(LAST_TERM))
                .isFalse();
    }

    @Test
    void aLossIsAcceptedWhenNoMajorityHasIntactLogs() {
        assertThat(ballot(3, FORGOT, FORGOT).elects(LAST_TERM)).isTrue();
        assertThat(ballot(3, FORGOT, FORGOT).isComplete(LAST_TERM)).isFalse(); // The third voter may have more entries.
        assertThat(ballot(3, FORGOT, FORGOT, REMEMBERS).isComplete(LAST_TERM)).isTrue();
        assertThat(ballot(5, FORGOT, FORGOT, FORGOT).elects(LAST_TERM)).isTrue();
    }

    @Test
    void aLossOnHalfOfTheVotersLeavesNoIntactMajority() {
        assertThat(ballot(2, REMEMBERS, FORGOT).elects(LAST_TERM)).isTrue();
        assertThat(ballot(4, REMEMBERS, REMEMBERS, FORGOT).elects(LAST_TERM)).isFalse();
        assertThat(ballot(4, REMEMBERS, REMEMBERS, FORGOT, FORGOT).elects(LAST_TERM))
                .isTrue();
    }

    @Test
    void lossesInTermsBeforeTheCandidatesLastEntryDoNotMatter() {
        assertThat(ballot(3, REMEMBERS, FORGOT).elects(FORGOT)).isFalse();
        assertThat(ballot(3, REMEMBERS, FORGOT).elects(FORGOT + 1)).isTrue();
    }

    @Test
    void lossesOfDifferentTermsAreCountedSeparately() {
        long more = FORGOT + 2;
        // Voter A may have lost entries up to term 7, and voter B up to term 9. Their two votes must not be enough. B
        // and C could have committed an entry of term 8 or 9 without A, and B could have lost it. Only C would still
        // have that entry, so the candidate needs C's vote too.
        assertThat(ballot(3, FORGOT, more).elects(LAST_TERM)).isFalse();
        assertThat(ballot(3, FORGOT, more, REMEMBERS).elects(LAST_TERM)).isTrue();
    }
}
