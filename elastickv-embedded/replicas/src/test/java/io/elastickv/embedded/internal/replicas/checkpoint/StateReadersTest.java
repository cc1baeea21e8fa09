package io.elastickv.embedded.internal.replicas.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class StateReadersTest {

    private static final long SECOND = 1_000_000_000L;
    private static final long STATE = 4L << 30;

    private long now = 77 * SECOND;
    private final StateReaders readers = new StateReaders(() -> now);

    /** Polls once a second like a waiting caller, and returns the last second in which the progress text changed. */
    private long secondsOfProgress(long mostSeconds) {
        Set<String> texts = new HashSet<>();
        long last = 0;
        for (long second = 0; second < mostSeconds; second++) {
            if (texts.add(readers.progressOf("n4", STATE))) {
                last = second;
            }
            now += SECOND;
        }
        return last;
    }

    @Test
    void aLargeTransferReportsProgressWhileItAdvances() {
        assertThat(readers.progressOf("n4", STATE)).isEmpty();
        readers.begins(1, "n4", 500, STATE, false);
        readers.begins(2, "n5", 400, STATE, false);
        assertThat(readers.leastIndex()).isEqualTo(400);
        Set<String> texts = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            readers.served(1, STATE / 100);
            assertThat(texts.add(readers.progressOf("n4", STATE))).isTrue();
        }
        assertThat(readers.progressOf("n4", STATE))
                .startsWith("the replica has fetched ")
                .endsWith(" of a snapshot of " + STATE + " bytes");
        readers.loads(1);
        assertThat(secondsOfProgress(3_000)).isBetween(500L, 600L);
        readers.follows("n5");
        assertThat(readers.leastIndex()).as("n5 is still fetching").isEqualTo(400);
        readers.follows("n4");
        assertThat(readers.progressOf("n4", STATE)).isEmpty();
        readers.ends(1);
        readers.ends(2);
        assertThat(readers.progressOf("n4", STATE)).isEmpty();
        assertThat(readers.leastIndex()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theTimeAllowedForWritingACheckpointGrowsWithItsSize() {
        readers.waits("n4");
        assertThat(secondsOfProgress(3_000)).isBetween(500L, 600L);
        readers.begins(1, "n4", 500, STATE, false);
        assertThat(readers.progressOf("n4", STATE)).startsWith("the replica has fetched 0.0 %");
    }
}
