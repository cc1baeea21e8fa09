package io.elastickv.jcache.internal.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import org.junit.jupiter.api.Test;

class GuardTest {
    private static final long OTHER_JVM = ~Guard.THIS_JVM;

    private final long first = Guard.newId();
    private final long second = Guard.newId();

    @Test
    void dataStaysLockedUntilItsLastWriterHasFinishedOrExpired() {
        Guard guard = Guard.NONE.locked(first, 60_000).locked(second, 61_000).released(second, 2_000);
        assertThat(guard.permits(loaded(first, 60_000))).isFalse();
        assertThat(guard.permits(loaded(first, 60_001))).isTrue();
        assertThat(guard.released(first, 3_000).permits(loaded(first, 3_001))).isTrue();
    }

    @Test
    void anotherJvmsClockMayBeHalfASecondAhead() {
        Guard guard = Guard.NONE.released(first, 1_000);
        assertThat(guard.permits(loaded(first, 1_000))).isFalse();
        assertThat(guard.permits(loaded(OTHER_JVM, 1_500))).isFalse();
        assertThat(guard.permits(loaded(OTHER_JVM, 1_501))).isTrue();
    }

    @Test
    void aReleaseShortensNoOtherProtection() {
        assertThat(Guard.NONE.locked(OTHER_JVM, 1_000).released(first, 1_100).permits(loaded(first, 1_500)))
                .isFalse();
        assertThat(Guard.NONE.released(first, 2_000).released(second, 1_000).permits(loaded(first, 2_000)))
                .isFalse();
    }

    @Test
    void finishedWritersTakeNoRoom() {
        Guard guard = Guard.NONE.locked(OTHER_JVM, 0).locked(first, 60_000).locked(second, 60_000);
        assertThat(guard.released(first, 1_000).released(second, 1_000).times()).hasSize(1);
    }

    private static RegionEntry loaded(long id, long startMillis) {
        return new RegionEntry(0, id, startMillis * Guard.TICKS_PER_MILLI, Bytes.empty());
    }
}
