package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the keyspace notifications of lists and sorted sets. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisListAndSortedSetEventsTest {

    private static final String CHANNEL = "__keyspace@0__:k";

    /** Each line has a command, a colon, and the events that the command causes for the key {@code k}. */
    private static final String STEPS = """
            RPUSH k a b c d e: rpush
            LPUSHX k z: lpush
            LSET k 0 y: lset
            LINSERT k BEFORE missing x:
            LINSERT k BEFORE a x: linsert
            LREM k 0 missing:
            LREM k 0 x: lrem
            RPOPLPUSH k k: lpush rpop
            LPOP k 0:
            BLPOP k 0: lpop
            LTRIM k 1 0: ltrim del
            ZADD k 1 a 2 b 3 c 4 d 5 e: zadd
            ZADD k 1 a:
            ZINCRBY k 1 e: zincr
            ZREM k a: zrem
            ZREMRANGEBYSCORE k 2 2: zremrangebyscore
            ZUNIONSTORE k 1 k: zunionstore
            ZRANGESTORE k k 0 1: zrangestore
            BZPOPMIN k 0: zpopmin
            ZPOPMAX k: zpopmax del
            ZADD k 1 a: zadd
            ZDIFFSTORE k 2 k k: del
            """;

    @Test
    void onlyCommandsThatChangeAKeyReportEvents() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush();
                RawClient subscriber = SharedNode.connect()) {
            client.command("CONFIG", "SET", "notify-keyspace-events", "Kglz");
            try {
                subscriber.command("SUBSCRIBE", CHANNEL);
                for (String step : STEPS.lines().toList()) {
                    int colon = step.indexOf(':');
                    assertThat(client.inline(step.substring(0, colon))).doesNotStartWith("-");
                    String events = step.substring(colon + 1).trim();
                    for (String event : events.isEmpty() ? new String[0] : events.split(" ")) {
                        assertThat(subscriber.reply()).as(step).isEqualTo(RawClient.array("message", CHANNEL, event));
                    }
                }
            } finally {
                client.command("CONFIG", "SET", "notify-keyspace-events", "");
            }
        }
    }
}
