package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.redis.fake.FakeCluster;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests {@code CLIENT PAUSE} from the outside: one client starts a pause, and another client has to wait. */
@Timeout(60)
class RedisPauseTest {

    private static final String OK = "+OK\r\n";
    private static final Duration PAUSE = Duration.ofMillis(300);

    private final FakeCluster cluster = FakeCluster.single();
    private RedisAdapter adapter;
    private RawClient operator;
    private RawClient client;

    @BeforeEach
    void start() throws IOException {
        adapter = RedisAdapter.builder(cluster.node(0)).bind("127.0.0.1", 0).start();
        operator = new RawClient(adapter.address());
        client = new RawClient(adapter.address());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        operator.close();
        adapter.close();
        cluster.close();
    }

    @Test
    void allCommandsWaitUntilItIsOver() throws IOException {
        long before = System.nanoTime();
        assertThat(operator.inline("CLIENT PAUSE " + PAUSE.toMillis())).isEqualTo(OK);
        client.send("PING\r\nSET a 1\r\nGET a\r\n");
        assertThat(client.reply()).isEqualTo("+PONG\r\n");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isGreaterThanOrEqualTo(PAUSE);
        assertThat(client.reply()).isEqualTo(OK);
        assertThat(client.reply()).isEqualTo("$1\r\n1\r\n");
    }

    @Test
    void readsGoOnWhileWritesArePaused() throws IOException {
        assertThat(operator.inline("SET a 1")).isEqualTo(OK);
        assertThat(operator.inline("CLIENT PAUSE 60000 WRITE")).isEqualTo(OK);
        assertThat(client.inline("GET a")).isEqualTo("$1\r\n1\r\n");
        client.send("GET a\r\nSET a 2\r\nGET a\r\n");
        assertThat(client.reply()).isEqualTo("$1\r\n1\r\n");
        assertThat(operator.inline("GET a")).isEqualTo("$1\r\n1\r\n");

        assertThat(operator.inline("CLIENT UNPAUSE")).isEqualTo(OK);

        assertThat(client.reply()).isEqualTo(OK);
        assertThat(client.reply()).isEqualTo("$1\r\n2\r\n");
    }

    @Test
    void theLongerAndTheStricterPauseCounts() throws IOException {
        long before = System.nanoTime();
        client.send("PING\r\n");
        assertThat(client.reply()).isEqualTo("+PONG\r\n");
        operator.send("CLIENT PAUSE " + PAUSE.toMillis() + " WRITE\r\nCLIENT PAUSE 1 ALL\r\n");
        assertThat(operator.reply()).isEqualTo(OK);
        assertThat(operator.reply()).isEqualTo(OK);
        assertThat(client.inline("PING")).isEqualTo("+PONG\r\n");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isGreaterThanOrEqualTo(PAUSE);
    }

    @Test
    void aPauseWithoutEndCanBeEnded() throws IOException {
        assertThat(operator.inline("CLIENT PAUSE " + Long.MAX_VALUE)).isEqualTo(OK);
        client.send("PING\r\n");
        assertThat(client.isSilentFor(PAUSE)).isTrue();
        assertThat(operator.inline("CLIENT UNPAUSE")).isEqualTo(OK);
        assertThat(client.reply()).isEqualTo("+PONG\r\n");
    }
}
