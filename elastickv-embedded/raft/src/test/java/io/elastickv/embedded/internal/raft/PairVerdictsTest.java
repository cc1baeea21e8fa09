package io.elastickv.embedded.internal.raft;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.embedded.internal.raft.core.model.Pair;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PairVerdictsTest {

    private final PairVerdicts wonByA = claim(PairVerdicts.NONE, 7, pair(5, "a", "b"));

    private static Pair pair(long version, String self, String partner) {
        return new Pair(version, self, partner, Set.of(self, partner), false);
    }

    private static PairVerdicts claim(PairVerdicts verdicts, long group, Pair pair) {
        return requireNonNull(verdicts.claim(group, pair), "the claim was refused");
    }

    @Test
    void theFirstClaimWinsAndCanBeRepeated() {
        assertThat(PairVerdicts.NONE.holds(7, pair(5, "a", "b"))).isFalse();
        assertThat(wonByA.holds(7, pair(5, "a", "b"))).isTrue();
        assertThat(wonByA.claim(7, pair(5, "a", "b"))).isEqualTo(wonByA);
        assertThat(wonByA.holds(7, pair(5, "b", "a"))).isFalse();
        assertThat(wonByA.holds(8, pair(5, "a", "b"))).isFalse();
    }

    @Test
    void theLoserIsRefusedEvenIfItKnowsOneMoreChangeOfTheLearners() {
        for (long version = 0; version <= 6; version++) {
            assertThat(wonByA.claim(7, pair(version, "b", "a"))).isNull();
        }
    }

    @Test
    void aLaterPairReplacesTheVerdict() {
        PairVerdicts later = claim(wonByA, 7, pair(7, "b", "a"));
        assertThat(later.lines()).containsExactly("7 7 steady b a");
        assertThat(later.claim(7, pair(5, "a", "b"))).isNull();
    }

    @Test
    void theWinnerKeepsItsVerdictIfItForgetsACommitButClaimsAgainForANewerVersion() {
        assertThat(wonByA.holds(7, pair(4, "a", "b"))).isTrue();
        assertThat(wonByA.claim(7, pair(3, "a", "b"))).isNull();
        assertThat(wonByA.holds(7, pair(6, "a", "b"))).isFalse();
        assertThat(claim(wonByA, 7, pair(6, "a", "b")).claim(7, pair(7, "b", "a")))
                .isNull();
    }

    @Test
    void aVerdictDoesNotCoverMembersThatWereNotChecked() {
        Pair changing = new Pair(5, "a", "b", Set.of("a", "b"), true);
        assertThat(wonByA.holds(7, changing)).isTrue();
        assertThat(claim(PairVerdicts.NONE, 7, changing).holds(7, pair(5, "a", "b")))
                .isFalse();
        assertThat(wonByA.holds(7, new Pair(5, "a", "b", Set.of("a", "b", "c"), false)))
                .isFalse();
    }

    @Test
    void linesAreAsciiAndCanBeParsed() {
        PairVerdicts verdicts = claim(wonByA, -1, new Pair(0, "ü 1@k", "x\ny", Set.of("ü 1@k", "x\ny", "c"), true));
        assertThat(verdicts.lines()).containsExactly("-1 0 changing %C3%BC+1%40k x%0Ay c", "7 5 steady a b");
        assertThat(PairVerdicts.parse(verdicts.lines())).isEqualTo(verdicts);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "1 5 steady a",
                "x 5 steady a b",
                "1 -5 steady a b",
                "1 5 odd a b",
                "1 5 steady a a",
                "1 5 steady a %",
                "1 5 steady a ",
                "7 6 steady a b"
            })
    void anInvalidLineIsRejected(String line) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PairVerdicts.parse(List.of("7 5 steady a b", line)))
                .withMessageContaining("the verdict \"" + line + "\" is invalid");
    }
}
