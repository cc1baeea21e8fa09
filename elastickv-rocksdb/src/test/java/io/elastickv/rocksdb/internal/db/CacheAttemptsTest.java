package io.elastickv.rocksdb.internal.db;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CacheAttemptsTest {
    private final CacheAttempts attempts = new CacheAttempts();

    @Test
    void attemptsAreSkippedOnlyWhileManyOfThemFail() {
        assertThat(attemptsInThousandReads(5)).isEqualTo(1_000);
        assertThat(attemptsInThousandReads(1)).isLessThan(100);
        attemptsInThousandReads(Integer.MAX_VALUE);
        assertThat(attemptsInThousandReads(5)).isEqualTo(1_000);
    }

    private int attemptsInThousandReads(int attemptsPerFailure) {
        int made = 0;
        for (int read = 0; read < 1_000; read++) {
            if (!attempts.isWorthwhile()) {
                continue;
            }
            if (++made % attemptsPerFailure == 0) {
                attempts.failed();
            } else {
                attempts.succeeded();
            }
        }
        return made;
    }
}
