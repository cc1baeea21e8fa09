package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the commands that take several keys in different slots. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisSeveralKeysTest {

    @Test
    void readersSeeAllKeysOrNone() throws Exception {
        try (RawClient reader = SharedNode.connectAndFlush();
                RawClient writer = SharedNode.connect()) {
            FutureTask<Boolean> writes = new FutureTask<>(() -> {
                for (int i = 0; i < 50; i++) {
                    assertThat(writer.inline("MSET a 1 b 1 c 1 d 1")).isEqualTo("+OK\r\n");
                    assertThat(writer.inline("DEL a b c d")).isEqualTo(":4\r\n");
                }
                return true;
            });
            new Thread(writes).start();
            while (!writes.isDone()) {
                assertThat(reader.inline("EXISTS a b c d")).isIn(":0\r\n", ":4\r\n");
                assertThat(reader.inline("MGET a b c d"))
                        .isIn("*4\r\n" + "$-1\r\n".repeat(4), RawClient.array("1", "1", "1", "1"));
            }
            writes.get();
        }
    }

    @Test
    void aCommandWithTooManyKeysForATransactionStillWorks() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.inline("MSET k0 v k1000 v");
            assertThat(client.command(withManyKeys("EXISTS"))).isEqualTo(":2\r\n");
            assertThat(client.command(withManyKeys("DEL"))).isEqualTo(":2\r\n");
        }
    }

    private static String[] withManyKeys(String command) {
        return Stream.concat(Stream.of(command), IntStream.rangeClosed(0, 1000).mapToObj(i -> "k" + i))
                .toArray(String[]::new);
    }

    @Test
    void onlyCreatedKeysAreReportedAsNew() throws IOException {
        String channel = "__keyevent@0__:new";
        try (RawClient client = SharedNode.connectAndFlush();
                RawClient subscriber = SharedNode.connect()) {
            client.command("CONFIG", "SET", "notify-keyspace-events", "En");
            try {
                subscriber.command("SUBSCRIBE", channel);
                for (String command : new String[] {
                    "SET {k}a 1", "MSET {k}a 2 {k}b 2", "DEL {k}c", "RPUSH {k}d x", "RPUSH {k}d y", "RENAME {k}d {k}e"
                }) {
                    assertThat(client.inline(command)).doesNotStartWith("-");
                }
                for (String key : new String[] {"{k}a", "{k}b", "{k}d", "{k}e"}) {
                    assertThat(subscriber.reply()).isEqualTo(RawClient.array("message", channel, key));
                }
            } finally {
                client.command("CONFIG", "SET", "notify-keyspace-events", "");
            }
        }
    }
}
