package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.Ballast;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class RedisOnFullNodeIT {
    @Test
    void dataIsRemovedAndChangedButNotAdded() throws IOException {
        try (var cluster = Ballast.smallCluster(1);
                var adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .start();
                var client = new RawClient(adapter.address())) {
            for (char key = 'a'; key <= 'k'; key++) {
                client.command("SET", "" + key, "v");
                client.command("SET", "{tag}" + key, "v");
            }
            client.command("SET", "counter", "9");
            client.command("HSET", "hash", "field", "old");
            client.command("RPUSH", "jobs", "first", "second", "third");
            client.command("SET", "blob", "v".repeat(100));
            Ballast.fill(cluster);
            assertThat(client.command("SET", "a", "longer")).startsWith("-OOM ");

            changeWithoutGrowth(client);
            assertThat(client.command("DEL", "a", "b")).isEqualTo(":2\r\n");
            assertThat(client.command("UNLINK", "c", "d")).isEqualTo(":2\r\n");
            assertThat(client.command("GETDEL", "e")).isEqualTo("$1\r\nv\r\n");
            assertThat(client.command("EXPIRE", "f", "0")).isEqualTo(":1\r\n");
            assertThat(client.command("PEXPIRE", "g", "1")).isEqualTo(":1\r\n");
            assertThat(client.command("GETEX", "h", "PXAT", "1")).isEqualTo("$1\r\nv\r\n");
            client.command("WATCH", "{tag}i");
            client.command("MULTI");
            client.command("DEL", "{tag}i");
            client.command("GETDEL", "{tag}j");
            client.command("EXPIRE", "{tag}k", "100");
            assertThat(client.command("EXEC")).isEqualTo("*3\r\n:1\r\n$1\r\nv\r\n:1\r\n");
            assertThat(client.command("FLUSHALL")).isEqualTo("+OK\r\n");
            await().until(() -> client.command("SET", "a", "w").equals("+OK\r\n"));
        }
    }

    private static void changeWithoutGrowth(RawClient client) throws IOException {
        assertThat(client.command("SET", "a", "w")).isEqualTo("+OK\r\n");
        assertThat(client.command("INCR", "counter")).isEqualTo(":10\r\n");
        assertThat(client.command("LMOVE", "jobs", "active", "LEFT", "RIGHT")).isEqualTo("$5\r\nfirst\r\n");

        // As in Redis, a refused command does not affect the other commands of its pipeline.
        client.send("HSET hash added v\r\nHSET hash field new\r\nSET added v\r\nSET b w\r\n");
        assertThat(client.reply()).startsWith("-OOM ");
        assertThat(client.reply()).isEqualTo(":0\r\n");
        assertThat(client.reply()).startsWith("-OOM ");
        assertThat(client.reply()).isEqualTo("+OK\r\n");

        assertThat(replaceBlob(client, "v".repeat(200))).startsWith("-OOM ");
        assertThat(replaceBlob(client, "done")).isEqualTo("*2\r\n:1\r\n+OK\r\n");
    }

    private static String replaceBlob(RawClient client, String result) throws IOException {
        client.command("MULTI");
        client.command("DEL", "blob");
        client.command("SET", "result", result);
        return client.command("EXEC");
    }
}
