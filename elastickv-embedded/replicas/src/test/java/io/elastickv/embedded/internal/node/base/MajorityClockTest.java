package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MajorityClockTest {

    private static final long HOUR = 3_600_000;
    private static final long NOW = 500 * HOUR;

    private final AtomicLong own = new AtomicLong(NOW);
    private final AtomicLong steady = new AtomicLong(7);
    private final MajorityClock clock = new MajorityClock(own::get, steady::get);

    @Test
    void aNodeOnItsOwnHasOnlyItsClock() {
        own.set(NOW + HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW + HOUR);
    }

    @Test
    void oneWrongClockOfThreeIsIgnored() {
        clock.recordTime("n2", NOW + 5);
        clock.recordTime("n3", NOW - 5);
        assertThat(clock.getAsLong()).isEqualTo(NOW);
        own.set(NOW + HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW + 5);
        own.set(NOW - HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW - 5);

        own.set(NOW);
        clock.recordTime("n3", NOW + HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW);
        clock.recordTime("n3", NOW - HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW);
    }

    @Test
    void timeAdvancesWhileTheLocalClockIsWrong() {
        clock.recordTime("n2", NOW);
        clock.recordTime("n3", NOW);
        own.set(NOW + HOUR);
        steady.addAndGet(250);
        assertThat(clock.getAsLong()).isEqualTo(NOW + 250);
    }

    @Test
    void ordinaryDifferencesAreLeftAlone() {
        clock.recordTime("n2", NOW - 900);
        clock.recordTime("n3", NOW - 800);
        assertThat(clock.getAsLong()).isEqualTo(NOW);
    }

    /**
     * If only two clocks exist and they disagree, neither is known to be right. The earlier time is used, so that keys
     * do not expire too soon.
     */
    @Test
    void ofTwoClocksTheEarlierOneCounts() {
        clock.recordTime("n2", NOW + HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW);
        clock.recordTime("n2", NOW - HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW - HOUR);
        clock.lost("n2");
        assertThat(clock.getAsLong()).isEqualTo(NOW);
    }

    @Test
    void twoWrongClocksOfFiveAreIgnored() {
        clock.recordTime("n2", NOW + HOUR);
        clock.recordTime("n3", NOW + 1);
        clock.recordTime("n4", NOW + 2);
        clock.recordTime("n5", NOW + 3);
        own.set(NOW + 2 * HOUR);
        assertThat(clock.getAsLong()).isEqualTo(NOW + 3);
    }
}
