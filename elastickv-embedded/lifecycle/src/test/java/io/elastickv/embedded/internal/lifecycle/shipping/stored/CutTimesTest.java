package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CutTimesTest {
    /** The times are in seconds, and "j" marks a recorded jump. The expected cut is an index, or -1 for none. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a correct clock, 0 10 20 30, 25, 9000, 2",
        "a time before all cuts, 10 20, 5, 9000, -1",
        "ahead and exported at once, 0 601 603 5 10, 8, 20, 3",
        "ahead and exported much later, 0 j601 603 j5 6, 8, 9000, 4",
        "ahead before a pause, 0 j12 14 j3 4 20, 10, 9000, 4",
        "ahead or behind, 0 12 14 3 4 20, 10, 9000, 0",
        "ahead before steady writes, 0 12 14 3 7 11 15, 10, 9000, 4",
        "a time before the clock went ahead, 0 1 j602 604 j5 10, 3, 9000, 1",
        "a time that the wrong clock showed too, 0 601 603 5 590 700, 602, 9000, 4",
        "ahead from the start, 600 602 3 10, 5, 9000, 2",
        "ahead twice, 0 j601 j5 10 j912 j15 30, 20, 9000, 5",
        "a time before the clock fell behind, 700 710 720 121 123 730, 715, 9000, 1",
        "a time just before the clock fell behind, 700 719 720 121 123 730, 719, 9000, 1",
        "a time after the clock fell behind, 700 710 720 121 123 730, 725, 9000, 4",
        "behind after a pause, 0 20 21 j13 14 15 j23, 19, 9000, 0",
        "behind until a restart, 700 710 720 j120 122 730, 715, 9000, 1",
        "ahead from the start before a pause, 600 602 j3 10 20 900, 15, 9000, 3",
        "behind until the last write, 700 710 720 121, 715, 9000, 1"
    })
    void theLastCutBeforeTheTimeIsFound(String name, String seconds, long wanted, long now, long expected) {
        CutTimes times = new CutTimes(wanted * 1_000, now * 1_000);
        long number = 0;
        for (String time : seconds.split(" ", -1)) {
            times.add(
                    new CutTimes.Cut(0, number++, Long.parseLong(time.replace("j", "")) * 1_000, time.startsWith("j")));
        }
        assertThat(times.find().map(CutTimes.Cut::number))
                .isEqualTo(Optional.of(expected).filter(index -> index >= 0));
    }

    @Test
    void denseCutsAreFoundExactlyAndTheSearchEnds() {
        CutTimes times = new CutTimes(12_345, Long.MAX_VALUE);
        long millis = 0;
        for (; millis < 1_000_000 && !times.isSettled(); millis++) {
            times.add(new CutTimes.Cut(0, millis, millis, false));
        }
        assertThat(millis).isBetween(612_000L, 613_000L);
        assertThat(times.find()).contains(new CutTimes.Cut(0, 12_345, 12_345, false));
    }
}
