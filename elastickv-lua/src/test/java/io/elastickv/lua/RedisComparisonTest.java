package io.elastickv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.exceptions.JedisDataException;

/** Runs the same scripts on the adapter and on a local {@code redis-server}, and compares the replies. */
class RedisComparisonTest {

    private static final Path SERVER = Path.of("/usr/bin/redis-server");

    /** Returns the sample scripts, which cover the language, the libraries and their errors. */
    static List<String> scripts() throws IOException {
        try (InputStream in = RedisComparisonTest.class.getResourceAsStream("scripts.txt")) {
            return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("# "))
                    .map(line -> line.replace('¶', '\n'))
                    .toList();
        }
    }

    @Test
    void scriptsGiveTheSameRepliesAsOnRedis() throws Exception {
        assumeTrue(Files.isExecutable(SERVER), "no redis-server installed");
        int port = FreePorts.choose();
        Process server = new ProcessBuilder(SERVER.toString(), "--port", "" + port, "--save", "", "--bind", "127.0.0.1")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectErrorStream(true)
                .start();
        try (Jedis redis = await().atMost(ScriptCluster.TIMEOUT)
                        .ignoreExceptions()
                        .until(() -> new Jedis("127.0.0.1", port, 90_000), client -> client.ping() != null);
                Jedis adapter = ScriptCluster.connect(0);
                Jedis redis3 = connectWithResp3(port);
                Jedis adapter3 = connectWithResp3(ScriptCluster.port(0))) {
            assumeTrue(
                    redis.info("server").contains("redis_version:7.0."), "the error messages are those of Redis 7.0");
            assertThat(differences(redis, adapter)).as("RESP2").isEmpty();
            assertThat(differences(redis3, adapter3)).as("RESP3").isEmpty();
        } finally {
            server.destroy();
            server.waitFor();
        }
    }

    private static Jedis connectWithResp3(int port) {
        return new Jedis(
                "127.0.0.1",
                port,
                DefaultJedisClientConfig.builder()
                        .protocol(RedisProtocol.RESP3)
                        .timeoutMillis((int) ScriptCluster.TIMEOUT.toMillis())
                        .build());
    }

    private static String differences(Jedis redis, Jedis adapter) throws IOException {
        List<String> differences = new ArrayList<>();
        for (String script : scripts()) {
            String expected = run(redis, script);
            String actual = run(adapter, script);
            if (!expected.equals(actual)) {
                differences.add(script + "\n  redis:   " + expected + "\n  adapter: " + actual);
            }
        }
        return String.join("\n", differences);
    }

    private static String run(Jedis client, String script) {
        if (script.contains("KEYS")) {
            client.del("k1", "k2");
        }
        try {
            return show(client.eval(bytes(script), 2, bytes("k1"), bytes("k2"), bytes("a"), bytes("7")));
        } catch (JedisDataException error) {
            return show(error);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static String show(Object reply) {
        if (reply instanceof List<?> list) {
            return list.stream().map(RedisComparisonTest::show).toList().toString();
        } else if (reply instanceof Map.Entry<?, ?> entry) {
            return show(entry.getKey()) + "=" + show(entry.getValue());
        }
        return reply instanceof byte[] bytes ? "'" + new String(bytes, ISO_8859_1) + "'" : String.valueOf(reply);
    }
}
