package io.elastickv.lua;

import static io.elastickv.lua.ScriptCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.redis.RedisAdapter;
import io.elastickv.redis.internal.script.ScriptEngine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Transaction;

/** Tests scripts on adapters that each test starts with its own settings. */
class ScriptsOnOneNodeTest {

    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady();
        await().atMost(TIMEOUT).until(NodeInternals.of(cluster.node(0))::supportsCollections);
        // Closing a cluster checks that no node threads remain, and the nodes of ScriptCluster run until the JVM ends.
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
    }

    private static RedisAdapter.Builder adapter() {
        return RedisAdapter.builder(cluster.node(0)).bind("127.0.0.1", 0).timeout(Duration.ofHours(1));
    }

    private static Jedis connect(RedisAdapter adapter) {
        return new Jedis("127.0.0.1", adapter.address().getPort(), (int) TIMEOUT.toMillis());
    }

    @Test
    void aNodeThatHasJustStartedRunsScripts() {
        LocalCluster starting = LocalCluster.builder().nodes(1).shards(1).start();
        Runtime.getRuntime().addShutdownHook(new Thread(starting::close));
        try (RedisAdapter adapter = RedisAdapter.builder(starting.node(0))
                        .bind("127.0.0.1", 0)
                        .timeout(TIMEOUT)
                        .start();
                Jedis client = connect(adapter)) {
            assertThat(client.eval("return 6 * 7")).isEqualTo(42L);
        }
    }

    /** Unless it is stopped, the first command runs for minutes, so that the client times out. */
    @Test
    void theTimeLimitStopsACommandThatTheScriptHasCalled() {
        try (RedisAdapter adapter =
                        adapter().scriptTimeLimit(Duration.ofMillis(100)).start();
                Jedis client = connect(adapter)) {
            client.hset("hash", "a".repeat(4_000_000), "value");
            Map<String, Double> scores =
                    IntStream.range(0, 5000).boxed().collect(Collectors.toMap(i -> "m" + i, Integer::doubleValue));
            client.zadd("scores", scores);
            for (String command : List.of(
                    "'hscan','hash',0,'match','*'..('a'):rep(6e4)..'b'",
                    "'zunion',7000,unpack(keys)",
                    "'zintercard',7000,unpack(keys)")) {
                String script = "local keys={} for i=1,7000 do keys[i]='scores' end redis.call('set','lost','1')"
                        + " return redis.pcall(" + command + ")";
                assertThatThrownBy(() -> client.eval(script))
                        .hasMessageStartingWith("ERR script exceeded the time limit of 100 ms");
            }
            assertThat(client.exists("lost")).isFalse();
        }
    }

    @Test
    void newScriptsReplaceTheScriptsThatWereStoredBeforeARestart() {
        try (RedisAdapter adapter = adapter().start();
                Jedis client = connect(adapter)) {
            client.eval("return 'old'");
        }
        String old = ScriptEngine.sha1("return 'old'".getBytes(UTF_8));
        try (RedisAdapter adapter = adapter().start();
                Jedis client = connect(adapter)) {
            client.eval("return 'new'");
            assertThat(client.scriptExists(old)).isTrue();
            IntStream.range(1, 500).forEach(i -> client.eval("return " + i));
            assertThat(client.scriptExists(old)).isFalse();
        }
    }

    @Test
    void scriptsInTransactionsReplaceTheScriptsThatWereStoredBeforeARestart() {
        try (RedisAdapter adapter = adapter().start();
                Jedis client = connect(adapter)) {
            client.eval("return 'earlier'");
        }
        String earlier = ScriptEngine.sha1("return 'earlier'".getBytes(UTF_8));
        AtomicInteger scripts = new AtomicInteger();
        try (RedisAdapter adapter = adapter().start();
                Jedis client = connect(adapter)) {
            try {
                await().atMost(TIMEOUT).pollInSameThread().until(() -> {
                    Transaction multi = client.multi();
                    for (int i = 0; i < 100; i++) {
                        multi.eval("return -" + scripts.incrementAndGet());
                    }
                    assertThat(multi.exec()).hasSize(100);
                    return !client.scriptExists(earlier);
                });
            } finally {
                client.scriptFlush();
            }
        }
    }
}
