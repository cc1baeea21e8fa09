package io.elastickv.embedded.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.history.SerializabilityChecker.Txn;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SerializabilityCheckerTest {
    private static final Map<String, Long> NOTHING = Map.of("x", 0L, "y", 0L);
    private static final Txn WRITES_X = new Txn(1, 0, 10, NOTHING, Set.of("x"));

    private static String verdict(Txn... history) {
        return SerializabilityChecker.check(List.of(history)).orElse("valid");
    }

    @Test
    void anOldValueMayBeReadOnlyUntilTheWriteHasEnded() {
        assertThat(verdict(WRITES_X, new Txn(2, 9, 20, NOTHING, Set.of()))).isEqualTo("valid");
        assertThat(verdict(WRITES_X, new Txn(2, 11, 20, NOTHING, Set.of()))).contains("cycle");
    }

    @Test
    void writeSkewLostUpdatesAndAbortedReadsAreFound() {
        assertThat(verdict(WRITES_X, new Txn(2, 0, 10, NOTHING, Set.of("y")))).contains("cycle");
        assertThat(verdict(WRITES_X, new Txn(2, 0, 10, NOTHING, Set.of("x")))).contains("lost update");
        assertThat(verdict(new Txn(2, 0, 10, Map.of("x", 1L), Set.of()))).contains("aborted");
    }

    @Test
    void anUnknownOneIsThereWholeOrNotAtAll() {
        Txn unknown = new Txn(3, 0, SerializabilityChecker.UNKNOWN, NOTHING, Set.of("x", "y"));
        assertThat(verdict(unknown, WRITES_X)).isEqualTo("valid");
        assertThat(verdict(unknown, new Txn(2, 0, 10, Map.of("x", 3L, "y", 0L), Set.of())))
                .contains("cycle");
    }
}
