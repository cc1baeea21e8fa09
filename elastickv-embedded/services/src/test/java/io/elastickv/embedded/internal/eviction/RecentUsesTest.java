package io.elastickv.embedded.internal.eviction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RecentUsesTest {
    private static final long SECOND = 1_000_000_000L;

    private long nanos = -5 * SECOND;
    private final RecentUses uses = new RecentUses(1024, () -> nanos);

    @Test
    void theIdleTimeCountsFromTheLatestUse() {
        assertThat(uses.idleTime(hash("key"))).isEqualTo(RecentUses.NEVER);
        uses.touch(hash("key"));
        nanos += SECOND;
        assertThat(uses.idleTime(hash("key"))).isEqualTo(100);
        uses.touch(hash("key"));
        assertThat(uses.idleTime(hash("key"))).isZero();
    }

    @Test
    void aKeyInUseStandsOutAmongFarMoreKeysThanTheTableHolds() {
        for (int i = 0; i < 100_000; i++) {
            uses.touch(hash("cold" + i));
            if (i % 100 == 0) {
                uses.touch(hash("hot"));
                nanos += SECOND;
            }
        }

        int hot = uses.idleTime(hash("hot"));
        assertThat(hot).isEqualTo(100);
        assertThat(IntStream.range(0, 1000).filter(i -> uses.idleTime(hash("cold" + i)) > hot))
                .hasSizeGreaterThan(800);
    }

    private static int hash(String key) {
        return RecentUses.hash(key.getBytes(UTF_8));
    }
}
