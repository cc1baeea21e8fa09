package io.elastickv.lua;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;

/** Tests {@code KEYS}, {@code SCAN}, {@code DBSIZE} and {@code INFO} in scripts. */
class ScriptScansTest {

    @Test
    void aScriptDeletesTheKeysOfAPatternInAllShards() {
        try (Jedis client = ScriptCluster.connect(1)) {
            client.mset(IntStream.range(0, 200)
                    .mapToObj(i -> i % 2 == 0 ? "cached:" + i : "value")
                    .toArray(String[]::new));
            client.set("uncached", "value");

            assertThat(client.eval("return redis.call('del', unpack(redis.call('keys', 'cached:*')))"))
                    .isEqualTo(100L);
            assertThat(client.keys("*cached*")).containsExactly("uncached");
        }
    }

    @Test
    void aScriptCanCallInfo() {
        try (Jedis client = ScriptCluster.connect(0)) {
            client.set("described", "value");

            assertThat((String) client.eval("return redis.call('info', 'SERVER')"))
                    .contains("redis_version:")
                    .doesNotContain("# Keyspace");
            // INFO leaves out the key counts if counting is slow.
            String script = "redis.call('set', KEYS[1], 1) return redis.call('info')";
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat((String) client.eval(script, 1, "described"))
                            .contains("redis_version:", "db0:keys="));
        }
    }

    @Test
    void aScriptSeesItsOwnChangesInTheSelectedDatabase() {
        try (Jedis client = ScriptCluster.connect(2)) {
            client.select(13);
            client.flushDB();
            client.mset("kept", "1", "changed", "1", "deleted", "1");

            Object result = client.eval("""
                    redis.call('select', 12) redis.call('set', 'elsewhere', 1) redis.call('select', 13)
                    redis.call('del', 'deleted') redis.call('incr', 'changed') redis.call('hset', 'added', 'f', 1)
                    redis.call('set', 'expired', 1, 'pxat', 1)
                    local keys, scanned, cursor = redis.call('keys', '*'), {}, '0'
                    repeat
                        local page = redis.call('scan', cursor, 'count', 1, 'type', 'string')
                        cursor = page[1]
                        for _, key in ipairs(page[2]) do table.insert(scanned, key) end
                    until cursor == '0'
                    table.sort(keys) table.sort(scanned)
                    return {keys, scanned, redis.call('dbsize')}
                    """);

            assertThat(result).isEqualTo(List.of(List.of("added", "changed", "kept"), List.of("changed", "kept"), 3L));
        }
    }

    @Test
    void pipelinedScriptsSeeTheKeysOfEarlierCommands() {
        try (Jedis client = ScriptCluster.connect(0)) {
            client.select(14);
            client.flushDB();
            List<Response<Object>> counts = new ArrayList<>();
            try (Pipeline pipeline = client.pipelined()) {
                for (int i = 0; i < 20; i++) {
                    pipeline.set("key" + i, "value");
                    counts.add(pipeline.eval("return #redis.call('keys', 'key*')"));
                }
            }
            for (int i = 0; i < counts.size(); i++) {
                assertThat(counts.get(i).get()).isEqualTo(i + 1L);
            }
        }
    }
}
