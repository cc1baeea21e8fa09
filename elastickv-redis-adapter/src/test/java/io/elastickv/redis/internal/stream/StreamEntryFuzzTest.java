package io.elastickv.redis.internal.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StreamEntryFuzzTest {

    @Test
    void aDamagedEntryIsReadOrReportedAsCorrupt() {
        byte[] valid = StreamEntry.encode(List.of(new byte[1], new byte[200], new byte[0], new byte[3]));
        Random random = new Random(1);
        int reported = 0;
        for (int i = 0; i < 2_000; i++) {
            byte[] damaged = Arrays.copyOf(valid, 1 + random.nextInt(valid.length));
            for (int changes = random.nextInt(8); changes >= 0; changes--) {
                damaged[random.nextInt(Math.min(8, damaged.length))] = (byte) random.nextInt();
            }
            Throwable failure = catchThrowable(new StreamEntry(StreamId.MIN, damaged)::reply);
            if (failure != null) {
                assertThat(failure).isInstanceOf(IllegalStateException.class).hasMessageContaining("corrupt");
                reported++;
            }
        }
        assertThat(reported).isPositive();
    }
}
