package io.elastickv.lua;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisNoScriptException;

/** Tests scripts that a client sends in a pipeline, which can share a commit. */
final class PipelinedScriptsTest {

    @Test
    void scriptsRunInOrderAndShareCommits() {
        try (Jedis jedis = ScriptCluster.connect(1)) {
            // All scripts that run in one request see the same time, so the number of distinct times is at most the
            // number of requests.
            String sha = jedis.scriptLoad("redis.call('RPUSH', KEYS[1], ARGV[1])"
                    + " redis.call('SET', KEYS[2], table.concat(redis.call('TIME'), '.'))"
                    + " redis.call('RPUSH', 'pipelined:times', redis.call('GET', KEYS[2]))"
                    + " return redis.call('INCR', 'pipelined:count')");
            Pipeline pipeline = jedis.pipelined();
            List<String> sent = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                sent.add("job" + i);
                pipeline.evalsha(sha, List.of("pipelined:jobs", "pipelined:job" + i), List.of("job" + i));
            }

            assertThat(pipeline.syncAndReturnAll())
                    .containsExactlyElementsOf(
                            LongStream.rangeClosed(1, 200).boxed().toList());
            assertThat(jedis.lrange("pipelined:jobs", 0, -1)).isEqualTo(sent);
            assertThat(new HashSet<>(jedis.lrange("pipelined:times", 0, -1))).hasSizeLessThan(100);
        }
    }

    @Test
    void aScriptThatExceedsALimitDiscardsOnlyItsOwnWrites() {
        try (Jedis jedis = ScriptCluster.connect(2)) {
            String script = "redis.call('RPUSH', KEYS[1], ARGV[1]) return #string.rep('x', ARGV[2])";
            Pipeline pipeline = jedis.pipelined();
            List<String> kept = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                boolean fits = i % 4 == 0 || i < 10;
                pipeline.eval(script, List.of("pipelined:kept"), List.of("" + i, fits ? "1" : "100000000"));
                if (fits) {
                    kept.add("" + i);
                }
            }

            assertThat(pipeline.syncAndReturnAll())
                    .filteredOn(Long.class::isInstance)
                    .hasSameSizeAs(kept);
            assertThat(jedis.lrange("pipelined:kept", 0, -1)).isEqualTo(kept);
        }
    }

    @Test
    void aScriptRunsWithTheRulesOfTheUserWhoSentIt() {
        try (Jedis jedis = ScriptCluster.connect(0)) {
            String script = "return redis.call('INCR', 'pipelined:guarded')";
            jedis.eval(script);
            Pipeline pipeline = jedis.pipelined();
            pipeline.sendCommand(Command.AUTH, "limited", "secret");
            pipeline.get("mine:1");
            pipeline.eval(script);
            pipeline.sendCommand(Command.AUTH, "default", "any");
            for (int i = 0; i < 10; i++) {
                pipeline.eval(script);
            }
            pipeline.sendCommand(Command.AUTH, "limited", "secret");

            List<Object> replies = pipeline.syncAndReturnAll();
            assertThat(replies.get(2)).asString().contains("The user executing the script can't");
            assertThat(replies.subList(4, 14))
                    .containsExactlyElementsOf(
                            LongStream.rangeClosed(2, 11).boxed().toList());
        }
    }

    @Test
    void noScriptRunsBehindAFlush() {
        try (Jedis jedis = ScriptCluster.connect(0)) {
            String sha = jedis.scriptLoad("return redis.call('INCR', KEYS[1])");
            assertThat(jedis.evalsha(sha, 1, "pipelined:flushed")).isEqualTo(1L);
            jedis.scriptFlush();
            Pipeline pipeline = jedis.pipelined();
            for (int i = 0; i < 10; i++) {
                pipeline.evalsha(sha, List.of("pipelined:flushed"), List.of());
            }

            assertThat(pipeline.syncAndReturnAll()).hasOnlyElementsOfType(JedisNoScriptException.class);
        }
    }
}
