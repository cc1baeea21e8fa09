package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests requests whose memory use is far greater than their own size. */
@ExtendWith(SharedNode.class)
class RedisRequestLimitsTest {

    @Test
    void aTransactionEndsAsSoonAsItHoldsTooManyWrites() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.command("MULTI");
            for (int i = 0; i < 200; i++) {
                client.command("SETRANGE", "{large}" + i, "4000000", "x");
            }
            assertThat(client.command("EXEC")).startsWith("-ERR transaction too large: writes more than");
            assertThat(client.command("EXISTS", "{large}0")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void aVeryLongScanPatternIsRefused() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.command("SADD", "set", "a");
            assertThat(client.command("SSCAN", "set", "0", "MATCH", "a".repeat(70_000)))
                    .startsWith("-ERR pattern too long");
        }
    }

    @Test
    void removalFromAListContinuesAfterEachBatchOfMatches() throws IOException {
        List<String> elements = IntStream.range(0, 9000)
                .mapToObj(i -> i % 3 == 0 ? "kept" + i : "x")
                .toList();
        try (RawClient client = SharedNode.connectAndFlush()) {
            for (int sign : new int[] {1, -1}) {
                String key = "list" + sign;
                List<String> push = new ArrayList<>(List.of("RPUSH", key));
                push.addAll(elements);
                client.command(push.toArray(String[]::new));
                assertThat(client.command("LREM", key, "" + sign * 5000, "x")).isEqualTo(":5000\r\n");
                String[] expected = IntStream.range(0, 9000)
                        .filter(i -> i % 3 == 0 || (sign > 0 ? i >= 7500 : i < 1500))
                        .mapToObj(elements::get)
                        .toArray(String[]::new);
                assertThat(client.command("LRANGE", key, "0", "-1")).isEqualTo(RawClient.array(expected));
            }
        }
    }
}
