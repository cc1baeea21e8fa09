package io.elastickv.redis.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.redis.Warnings;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RefusalLogTest {

    @Test
    void repeatedRefusalsAreCountedAndEachWarningIsOneShortLine() {
        AtomicLong nanos = new AtomicLong();
        RefusalLog log = new RefusalLog(nanos::get);
        try (Warnings warnings = new Warnings()) {
            for (int second = 0; second <= 30; second++) {
                nanos.set(TimeUnit.SECONDS.toNanos(second));
                log.refused("client", Refusal.WRONG_PASSWORD, "a\r\nb".repeat(1000));
            }
            assertThat(warnings.lines()).hasSize(2);
            assertThat(warnings.lines().get(1))
                    .contains("29 more")
                    .hasLineCount(1)
                    .hasSizeLessThan(400);
        }
    }
}
