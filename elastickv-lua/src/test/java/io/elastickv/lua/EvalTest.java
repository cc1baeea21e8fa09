package io.elastickv.lua;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.redis.internal.script.ScriptEngine;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Transaction;

/** Runs the script commands on three nodes. */
class EvalTest {

    private final Jedis first = ScriptCluster.connect(0);
    private final Jedis second = ScriptCluster.connect(1);
    private final Jedis third = ScriptCluster.connect(2);

    @AfterEach
    void disconnect() {
        List.of(first, second, third).forEach(Jedis::close);
    }

    @Test
    void aScriptFromOneNodeRunsOnAllNodesUntilItIsFlushed() {
        String loaded = first.scriptLoad("return 'loaded'");
        first.eval("return 'sent'");
        String sent = ScriptEngine.sha1("return 'sent'".getBytes(UTF_8));
        first.flushAll();
        for (Jedis client : List.of(first, second, third)) {
            assertThat(client.evalsha(loaded.toUpperCase(Locale.ROOT))).isEqualTo("loaded");
            assertThat(client.evalsha(sent, 1, "key")).isEqualTo("sent");
        }
        second.scriptFlush();
        assertThat(third.scriptExists(loaded, sent, "short")).containsExactly(false, false, false);
        assertThatThrownBy(() -> second.evalsha(loaded)).hasMessageStartingWith("NOSCRIPT");
        await().atMost(ScriptCluster.TIMEOUT)
                .untilAsserted(
                        () -> assertThatThrownBy(() -> third.evalsha(loaded)).hasMessageStartingWith("NOSCRIPT"));
    }

    @Test
    void generatedScriptsReplaceEachOtherButNotALoadedScript() {
        String loaded = third.scriptLoad("return 'kept'");
        IntStream.rangeClosed(0, 500).forEach(i -> third.eval("return " + i));
        String oldest = ScriptEngine.sha1("return 0".getBytes(UTF_8));
        String newest = ScriptEngine.sha1("return 500".getBytes(UTF_8));
        assertThat(first.scriptExists(loaded, oldest, newest)).containsExactly(true, false, true);
    }

    @Test
    void scriptsAreAtomicAcrossSlotsAndNodes() {
        String sha = first.scriptLoad("local n=(redis.call('get',KEYS[1]) or 0)+1"
                + " redis.call('set',KEYS[1],n) redis.call('rpush','undeclared-log',n)");
        CompletableFuture.allOf(Stream.of(first, second, third)
                        .map(client -> CompletableFuture.runAsync(
                                () -> IntStream.range(0, 20).forEach(i -> client.evalsha(sha, 1, "counter")),
                                task -> new Thread(task).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        assertThat(first.lrange("undeclared-log", 0, -1))
                .isEqualTo(
                        IntStream.rangeClosed(1, 60).mapToObj(String::valueOf).toList());
    }

    @Test
    void aLuaErrorKeepsEarlierWritesButALimitDiscardsThem() {
        assertThatThrownBy(() -> first.eval("redis.call('set','kept','1') error('x')"))
                .hasMessageContaining("x script:");
        assertThatThrownBy(() -> first.eval("redis.call('set','lost','1') pcall(string.rep,'x',1e9)"))
                .hasMessageContaining("memory limit of 8388608 bytes");
        assertThatThrownBy(() -> first.eval("local s=('x'):rep(1e4) for i=1,1e9 do redis.call('rpush','lost',s) end"))
                .hasMessageContaining("memory limit");
        assertThat(second.get("kept")).isEqualTo("1");
        assertThat(second.exists("lost")).isFalse();
    }

    @Test
    void theMemoryLimitCountsTheWrittenDataInsteadOfTheArguments() {
        first.eval("for i=1,100 do redis.call('zadd','{big}source',i,('x'):rep(1e4)..i) end", 1, "{big}");
        for (String write : List.of("'setrange','{big}'..i,1e6,'x'", "'zunionstore','{big}'..i,1,'{big}source'")) {
            assertThatThrownBy(() -> first.eval("for i=1,20 do redis.call(" + write + ") end", 1, "{big}"))
                    .hasMessageContaining("memory limit of 8388608 bytes");
        }
        assertThat(first.exists("{big}1")).isFalse();
        first.eval("local s=('x'):rep(1e5) for i=1,200 do redis.call('set',KEYS[1],s) end", 1, "overwritten");
        assertThat(first.strlen("overwritten")).isEqualTo(100_000);
    }

    @Test
    void scriptsRunInsideATransaction() {
        String script = "return redis.call('incr','in-multi')";
        String sha = ScriptEngine.sha1(script.getBytes(UTF_8));
        Transaction multi = first.multi();
        multi.eval(script);
        multi.eval("redis.call('incr','in-multi') return ('x'):rep(1e9)");
        multi.evalsha(sha);
        List<Object> replies = multi.exec();
        assertThat(replies.get(0)).isEqualTo(1L);
        assertThat(replies.get(1).toString()).contains("memory limit");
        assertThat(replies.get(2)).isEqualTo(2L);
        assertThat(second.evalsha(sha)).isEqualTo(3L);
    }

    @Test
    void readOnlyCommandsAndAclRulesRestrictScripts() {
        assertThatThrownBy(() -> first.evalReadonly("return redis.call('set','a','b')", List.of(), List.of()))
                .hasMessageContaining("not allowed from read-only scripts");
        second.auth("limited", "secret");
        assertThat(second.eval("return redis.call('get','mine:1')")).isNull();
        assertThat(second.eval("return redis.acl_check_cmd('get','other')")).isNull();
        for (String command : List.of("'get','other'", "'set','mine:1','x'")) {
            assertThatThrownBy(() -> second.eval("return redis.call(" + command + ")"))
                    .hasMessageStartingWith("ERR The user executing the script can't");
        }
    }
}
