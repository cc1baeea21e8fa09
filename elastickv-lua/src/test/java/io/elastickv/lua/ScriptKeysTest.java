package io.elastickv.lua;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;

/** Tests scripts that use very many keys, or the empty key, on three nodes. */
@Tag("slow")
class ScriptKeysTest {

    private static final int KEYS = 10_000;

    private final Jedis client = ScriptCluster.connect(0);

    @AfterEach
    void disconnect() {
        client.close();
    }

    /** Returns the result of a call, and asserts that the nodes have sent far fewer requests than there are keys. */
    private static <T> T inFewRequests(Supplier<T> call) {
        long before = ScriptCluster.requests();
        T result = call.get();
        assertThat(ScriptCluster.requests() - before).isLessThan(KEYS / 10);
        return result;
    }

    private Object run(String script) {
        return inFewRequests(() -> client.eval(script, List.of("{many}index"), List.of(Integer.toString(KEYS))));
    }

    @Test
    void theKeysThatASetNamesAreReadAndDeletedInFewRequests() {
        run("for i = 1, ARGV[1] do redis.call('SET', 'many:' .. i, i, 'EX', 3600)"
                + " redis.call('SADD', KEYS[1], 'many:' .. i) end");
        assertThat(run("local sum = 0 for _, key in ipairs(redis.call('SMEMBERS', KEYS[1])) do"
                        + " sum = sum + redis.call('GET', key) end return sum"))
                .isEqualTo(KEYS * (KEYS + 1L) / 2);
        assertThat(run("local keys = redis.call('SMEMBERS', KEYS[1])"
                        + " local deleted = redis.call('DEL', KEYS[1], unpack(keys, 1, 5000))"
                        + " for i = 5001, #keys do deleted = deleted + redis.call('DEL', keys[i]) end return deleted"))
                .isEqualTo(KEYS + 1L);
        assertThat(client.keys("*many*")).isEmpty();
    }

    @Test
    void computedHashesAreWrittenAndCleanedInFewRequests() {
        run("for i = 1, ARGV[1] / 4 do redis.call('HSET', 'job:' .. i, 'finished', i) end");
        assertThat(run("local cleaned = 0 for i = 1, ARGV[1] / 4 do"
                        + " if redis.call('HGET', 'job:' .. i, 'finished') + 0 > 1 then"
                        + " cleaned = cleaned + redis.call('DEL', 'job:' .. i, 'job:' .. i .. ':logs') end end"
                        + " return cleaned"))
                .isEqualTo(KEYS / 4 - 1L);
        assertThat(client.keys("job:*")).containsExactly("job:1");
        client.del("job:1");
    }

    @Test
    @Tag("extended")
    void aScriptWithTooManyKeysIsRefusedAndChangesNothing() {
        assertThatThrownBy(() -> run("redis.call('SET', KEYS[1], 1)"
                        + " for i = 1, 20 * ARGV[1] do redis.call('DEL', 'absent:' .. i) end"))
                .hasMessageStartingWith("ERR the ")
                .hasMessageMatching(".*(limits are 100000 keys|use fewer keys).*");
        assertThat(client.exists("{many}index")).isFalse();
    }

    @Test
    void aDeclaredNameThatCannotBeAKeyIsPassedToTheScript() {
        String tooLong = "k".repeat(70_000);
        assertThat(client.eval("return {#KEYS[1], #KEYS[2], #KEYS[3]}", 3, "", "k", tooLong))
                .isEqualTo(List.of(0L, 1L, 70_000L));
        try (var transaction = client.multi()) {
            transaction.eval("return KEYS[1]", 1, "");
            assertThat(transaction.exec()).containsExactly("");
        }
    }

    @Test
    void theEmptyKeyIsAbsentAndCannotBeCreated() {
        client.rpush("beside-empty", "a");
        assertThat(client.eval("return {redis.call('EXISTS', ''), redis.call('ZCARD', ''), redis.call('DEL', '')}"))
                .isEqualTo(List.of(0L, 0L, 0L));
        for (String command : List.of("'SET', '', 1", "'RENAME', KEYS[1], ''", "'RPOPLPUSH', KEYS[1], ''")) {
            assertThatThrownBy(() -> client.eval("return redis.call(" + command + ")", 1, "beside-empty"))
                    .hasMessageStartingWith("ERR invalid key: length = 0 bytes");
        }
        assertThat(client.lpop("beside-empty")).isEqualTo("a");
    }

    @Test
    void aScriptCountsDistinctElements() {
        client.pfadd("sketch-old", "a", "b");
        assertThat(client.eval(
                        "redis.call('PFADD', KEYS[1], 'b', 'c') redis.call('PFMERGE', KEYS[1], 'sketch-old')"
                                + " return redis.call('PFCOUNT', KEYS[1])",
                        1,
                        "sketch-new"))
                .isEqualTo(3L);
        client.del("sketch-old", "sketch-new");
    }
}
