package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.Ballast;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class RedisOnFullNodeIT {
    @Test
    void keysAreRemoved() throws IOException {
        try (var cluster = Ballast.smallCluster(1);
                var adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .start();
                var client = new RawClient(adapter.address())) {
            for (char key = 'a'; key <= 'k'; key++) {
                client.command("SET", "" + key, "v");
                client.command("SET", "{tag}" + key, "v");
            }
            Ballast.fill(cluster);
            assertThat(client.command("SET", "a", "longer")).startsWith("-OOM ");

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
}
