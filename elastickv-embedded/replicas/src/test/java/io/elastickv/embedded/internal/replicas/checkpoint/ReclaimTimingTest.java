package io.elastickv.embedded.internal.replicas.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when disk space is reclaimed, on a clock that advances in steps of one second. */
class ReclaimTimingTest {

    private static final long MB = 1 << 20;
    private static final long SECOND = 1_000_000_000L;
    private static final long HOUR_SECONDS = 3_600;

    /**
     * Simulates one hour of a replica whose size at each second is given by {@code sizeAt}. Returns the seconds at
     * which the replica's disk space is reclaimed.
     */
    private static List<Long> reclaims(LongUnaryOperator sizeAt) {
        ShrinkDetector detector = new ShrinkDetector(MB / 2);
        List<Long> seconds = new ArrayList<>();
        for (long second = 0; second < HOUR_SECONDS; second++) {
            if (detector.observe(second * SECOND, sizeAt.applyAsLong(second))) {
                seconds.add(second);
            }
        }
        return seconds;
    }

    /** Simulates one hour of a node without live data, and returns the seconds at which the node shrinks its log. */
    private static List<Long> logShrinks(long initialBytes, LongUnaryOperator writtenAt) {
        IdleLogDetector detector = new IdleLogDetector(0);
        List<Long> seconds = new ArrayList<>();
        long written = 0;
        long size = initialBytes;
        for (long second = 0; second < HOUR_SECONDS; second++) {
            written += writtenAt.applyAsLong(second);
            size = Math.min(640 * MB, size + writtenAt.applyAsLong(second));
            if (detector.observe(second * SECOND, written, size, 24 * MB)) {
                seconds.add(second);
                size = 4 * MB;
            }
        }
        return seconds;
    }

    @Test
    void aClearedReplicaIsReclaimedOnceAfterFiveSeconds() {
        assertThat(reclaims(second -> second < 100 ? 500 * MB : 0)).containsExactly(105L);
    }

    @Test
    void aDeletionInProgressIsAllowedToFinish() {
        assertThat(reclaims(second -> Math.max(0, 600 - 10 * second) * MB)).containsExactly(65L);
    }

    @Test
    void aSlowDeletionIsFollowedWithFewCheckpoints() {
        List<Long> seconds = reclaims(second -> Math.max(0, 3_000 - second) * MB);
        assertThat(seconds).hasSizeBetween(5, 20);
        assertThat(seconds.get(seconds.size() - 1)).isBetween(3_000L, 3_120L);
    }

    @Test
    void smallDeletionsAreIgnored() {
        assertThat(reclaims(second -> second < 100 ? 500 * MB : 420 * MB)).isEmpty();
        assertThat(reclaims(second -> second < 100 ? MB / 4 : 0)).isEmpty();
    }

    @Test
    void aCheckpointFromBeforeARestartCounts() {
        ShrinkDetector detector = new ShrinkDetector(MB);
        detector.hadSize(100 * MB);
        assertThat(detector.observe(0, 0)).isFalse();
        assertThat(detector.observe(5 * SECOND, 0)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 8, 20, 50, 100})
    void aQueueThatFillsAndDrainsIsRarelyReclaimed(int periodSeconds) {
        assertThat(reclaims(second -> second % periodSeconds < periodSeconds / 2 ? 50 * MB : 0))
                .hasSizeLessThanOrEqualTo(24);
    }

    @Test
    void anIdleLogShrinksOnce() {
        assertThat(logShrinks(500 * MB, second -> 0)).containsExactly(10L);
        assertThat(logShrinks(500 * MB, second -> 1_000))
                .as("with a trickle of writes")
                .containsExactly(10L);
        assertThat(logShrinks(20 * MB, second -> 0)).as("a small log").isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 100_000, 1_000_000, 10_000_000})
    void aSteadilyWrittenLogRarelyShrinks(int bytesPerSecond) {
        assertThat(logShrinks(0, second -> bytesPerSecond)).hasSizeLessThanOrEqualTo(12);
    }

    @Test
    void aLogThatIsWrittenInBurstsRarelyShrinks() {
        assertThat(logShrinks(0, second -> second % 25 == 0 ? 30 * MB : 0)).hasSizeLessThanOrEqualTo(16);
    }
}
