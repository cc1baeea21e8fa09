package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the adapter on an application's own wrapper of a node, which was written for an earlier release. */
@Timeout(120)
@ExtendWith(SharedNode.class)
class RedisOnWrappedNodeTest {

    /** The age of a wrapper, which determines the methods that the wrapper forwards. */
    enum Release {
        /** The wrapper forwards only the abstract methods, and has no transactions. */
        FIRST,
        /** The wrapper forwards everything except asynchronous transactions. */
        SECOND
    }

    private static final String COMMANDS = """
            APPEND {a}k 1;TYPE {a}k;TYPE {a}none;STRLEN {a}k;GETSET {a}k 12;GETRANGE {a}k 0 0;SUBSTR {a}k 0 1
            SETRANGE {a}k 1 5;INCRBYFLOAT {a}k 1.5;INCR {a}k;INCR {a}n;DECRBY {a}n 3;SET {a}k v GET;SET {a}k w XX KEEPTTL
            GETEX {a}k EXAT 4000000000;APPEND {a}k x;EXPIRETIME {a}k;EXPIREAT {a}k 4000000001 XX GT;COPY {a}k {a}c
            RENAME {a}c {a}d;RENAMENX {a}d {a}k;PEXPIRETIME {a}d;GETEX {a}d PERSIST;TTL {a}d;PERSIST {a}k;GETDEL {a}d
            MSETNX {a}x 1 {a}y 2;MSETNX {a}x 1 {a}z 2;MSET {a}p 1 {a}q 2;SET p 1;SET q 2;MGET p q none;EXISTS p q p;TOUCH p q;DEL p q
            SETNX {a}x 2;SETEX {a}e 1000 v;EXPIRE {a}e -1;OBJECT ENCODING {a}x;OBJECT REFCOUNT {a}k;UNLINK {a}y
            MULTI;INCR {a}x;PING;GET {a}k;EXPIRE {a}x 1000;DEL {a}k;EXEC;MULTI;GET {a}x;EXISTS {a}n;EXEC;MULTI;EXEC
            WATCH {a}x;SET {a}x 7;MULTI;INCR {a}x;EXEC;WATCH {a}x;MULTI;INCR {a}x;EXEC;DBSIZE;KEYS {a}x
            SCAN 0 MATCH {a}x COUNT 100000 TYPE string;SCRIPT EXISTS a;SCRIPT FLUSH;SELECT 0;FLUSHALL;RANDOMKEY""";

    private final Set<String> forwarded = ConcurrentHashMap.newKeySet();

    private <T> T wrap(Class<T> type, T target, Release release) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            boolean asyncTransaction =
                    type == AsyncKeyValueStore.class && method.getName().equals("transact");
            if (method.isDefault() && (release == Release.FIRST || asyncTransaction)) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            forwarded.add(method.getName());
            try {
                Object result = method.invoke(target, arguments);
                if (result instanceof KeyValueStore store) {
                    return wrap(KeyValueStore.class, store, release);
                }
                return result instanceof AsyncKeyValueStore store
                        ? wrap(AsyncKeyValueStore.class, store, release)
                        : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private RedisAdapter start(Release release) {
        return RedisAdapter.builder(wrap(ElastickvNode.class, SharedNode.node(), release))
                .bind("127.0.0.1", 0)
                .timeout(SharedNode.TIMEOUT)
                .start();
    }

    private static List<String> replies(RawClient client) throws IOException {
        List<String> replies = new ArrayList<>();
        for (String command : COMMANDS.split("[;\n]", -1)) {
            replies.add(command + " -> " + client.inline(command));
        }
        return replies;
    }

    @ParameterizedTest
    @EnumSource
    void releasedCommandsReplyAsWithoutTheWrapper(Release release) throws IOException {
        try (RawClient direct = SharedNode.connectAndFlush();
                RedisAdapter adapter = start(release);
                RawClient client = new RawClient(adapter.address())) {
            List<String> expected = replies(direct);
            assertThat(replies(client)).containsExactlyElementsOf(expected);
            assertThat(forwarded).contains("getAll", "execute");
            assertThat(client.inline("INFO")).startsWith("$");
            assertThat(client.inline("CLUSTER INFO")).startsWith("$");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aTransactionAcrossSlotsNeedsTheBlockingTransactions(Release release) throws IOException {
        try (RedisAdapter adapter = start(release);
                RawClient client = new RawClient(adapter.address())) {
            client.inline("SET from 1");
            assertThat(client.inline("RENAME from to")).startsWith(release == Release.FIRST ? "-CROSSSLOT" : "+OK");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aBitmapThatAnotherAdapterHasDividedIntoPagesRemainsAString(Release release) throws IOException {
        try (RawClient direct = SharedNode.connectAndFlush();
                RedisAdapter adapter = start(release);
                RawClient client = new RawClient(adapter.address())) {
            direct.command("SET", "bits", "x".repeat(20_000));
            direct.inline("SETBIT bits 7 1");

            assertThat(client.inline("APPEND bits z")).isEqualTo(":20001\r\n");
            assertThat(client.inline("GET bits")).isEqualTo("$20001\r\ny" + "x".repeat(19_999) + "z\r\n");
        }
    }

    @Test
    void concurrentAndPipelinedCommandsLoseNoUpdate() throws IOException {
        try (RedisAdapter one = start(Release.FIRST);
                RedisAdapter other = start(Release.FIRST);
                RawClient first = new RawClient(one.address());
                RawClient second = new RawClient(other.address())) {
            String pipeline = "APPEND shared x\r\nSET p 1\r\nSET q 1\r\nGET p\r\nGET q\r\n".repeat(30);
            first.send(pipeline);
            second.send(pipeline);
            for (int i = 0; i < 150; i++) {
                assertThat(first.reply()).doesNotStartWith("-");
                assertThat(second.reply()).doesNotStartWith("-");
            }
            assertThat(first.inline("STRLEN shared")).isEqualTo(":60\r\n");
        }
    }

    @Test
    void aFlushSparesOtherDatabasesAndWorkQueues() throws IOException {
        DistributedQueue<String> queue = SharedNode.node().queue("jobs", Codecs.utf8());
        queue.enqueue("job");
        try (RawClient direct = SharedNode.connectAndFlush();
                RedisAdapter adapter = start(Release.FIRST);
                RawClient client = new RawClient(adapter.address())) {
            direct.inline("SELECT 1");
            direct.inline("SET k other");
            for (String flush : List.of("FLUSHDB", "FLUSHALL")) {
                client.inline("SET k v");
                assertThat(client.inline(flush)).isEqualTo("+OK\r\n");
                assertThat(client.inline("DBSIZE")).isEqualTo(":0\r\n");
                assertThat(direct.inline("GET k")).isEqualTo("$5\r\nother\r\n");
                assertThat(queue.counts().ready()).isEqualTo(1);
            }
        }
    }
}
