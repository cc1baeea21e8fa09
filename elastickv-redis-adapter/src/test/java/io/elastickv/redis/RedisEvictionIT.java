package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.shared.KeyEviction;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs a cache on three nodes. Only the third node has little memory, and that node leads no shard and has no adapter.
 * The nodes share one JVM, so that node is full when the keys occupy about 3.7 MB.
 */
class RedisEvictionIT {
    private static final String OK = "+OK\r\n";
    private static final String LARGE = "v".repeat(20_000);
    private static final String SMALL = "v".repeat(1_500);
    private static final int SHARDS = 2;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static LocalCluster cluster;
    private static final List<RedisAdapter> ADAPTERS = new ArrayList<>();
    private static RawClient writer;
    private static RawClient reader;

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(SHARDS)
                .storage(StorageEngine.HEAP)
                .requestTimeout(PATIENCE)
                .customize((node, builder) -> builder.memoryLimit(node == 2 ? 64L << 20 : 1L << 30))
                .startAndAwaitReady();
        cluster.node(0).cluster().status().shards().forEach(shard -> cluster.transferLeadership(shard.id(), 0));
        for (int i = 0; i < 2; i++) {
            ADAPTERS.add(RedisAdapter.builder(cluster.node(i))
                    .bind("127.0.0.1", 0)
                    .timeout(PATIENCE)
                    .start());
        }
        writer = new RawClient(ADAPTERS.get(0).address());
        reader = new RawClient(ADAPTERS.get(1).address());
        await().atMost(PATIENCE)
                .until(() -> cluster.running().stream()
                        .allMatch(node -> KeyEviction.of(node).minMarkedBytes() != Integer.MAX_VALUE));
    }

    @AfterAll
    static void stop() throws IOException {
        writer.close();
        reader.close();
        ADAPTERS.forEach(RedisAdapter::close);
        cluster.close();
    }

    @BeforeEach
    void clear() throws IOException {
        choose("noeviction");
        assertThat(writer.command("FLUSHALL")).isEqualTo(OK);
        // The nodes free flushed entries in the background. Until then, those entries can still fill the small node.
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(cluster.node(0).admin().memory(PATIENCE))
                        .hasSize(3)
                        .allMatch(memory -> memory.storedBytes() < 1 << 20 && !memory.full()));
        await().atMost(PATIENCE).until(() -> writer.command("SETNX", "room", "").equals(":1\r\n"));
    }

    @Test
    void recentlyReadKeysAndTheDataOfTheJavaApiSurviveSteadyWrites() throws IOException, InterruptedException {
        choose("allkeys-lru");
        ElastickvNode node = cluster.node(0);
        writer.command("SET", "overwritten", LARGE);
        node.store().put(Bytes.utf8("overwritten"), Bytes.utf8(LARGE));
        node.store().put(Bytes.utf8("plain"), Bytes.utf8("v"));
        node.map("map", Codecs.utf8(), Codecs.utf8()).put("k", "v");
        writer.command("SET", "ekv:map:map:k", "from Redis");
        node.set("tags", Codecs.utf8()).add("java");
        writer.command("SADD", "set:tags", "redis");
        node.queue("jobs", Codecs.utf8()).enqueue("job");
        writer.command("SET", "string", "v");
        writer.command("SETNX", "absent", "v");
        writer.command("MSET", "several", "v");
        writer.command("INCR", "counter");
        writer.command("HSET", "hash", "k", "v");
        write(10, i -> new String[] {"SET", "hot" + i, LARGE});

        try (var lock = node.coordination().mutex("lock").acquire()) {
            for (int round = 0; round < 30; round++) {
                String prefix = "cold" + round + ":";
                String value = round < 10 ? SMALL : LARGE;
                write(300_000 / value.length(), i -> new String[] {"SET", prefix + i, value});
                for (int i = 0; i < 10; i++) {
                    assertThat(reader.command("GET", "hot" + i)).hasSizeGreaterThan(LARGE.length());
                }
            }
            assertThat(node.coordination().holder(lock.fence().name())).isPresent();
        }

        assertThat(writer.command("EXISTS", "string", "absent", "several", "counter", "hash"))
                .isEqualTo(":0\r\n");
        assertThat(writer.command("EXISTS", "overwritten", "plain", "ekv:map:map:k", "set:tags"))
                .isEqualTo(":4\r\n");
        assertThat(node.queue("jobs", Codecs.utf8()).counts().size()).isEqualTo(1);
        assertThat(reader.command("INFO")).containsPattern("evicted_keys:[1-9]").contains("policy:allkeys-lru");
    }

    @Test
    void aFullCacheLosesTheKeysThatExpireFirstOnceEvictionIsTurnedOn() throws IOException {
        writer.command("SET", "forever", LARGE);
        write(20, i -> new String[] {"SET", "late" + i, LARGE, "EX", "90000"});
        String reply = OK;
        for (int i = 0; reply.equals(OK) && i < 2000; i++) {
            reply = writer.command("SET", "soon" + i, LARGE, "EX", "" + (1000 + i));
        }
        assertThat(reply).startsWith("-OOM ");

        try (RawClient subscriber = new RawClient(ADAPTERS.get(1).address())) {
            assertThat(writer.command("CONFIG", "SET", "notify-keyspace-events", "Ee"))
                    .isEqualTo(OK);
            subscriber.command("SUBSCRIBE", "__keyevent@0__:evicted");
            choose("volatile-ttl");
            write(200, i -> new String[] {"SET", "more" + i, LARGE, "EX", "" + (5000 + i)});

            assertThat(subscriber.reply()).contains("soon");
        } finally {
            writer.command("CONFIG", "SET", "notify-keyspace-events", "");
        }
        assertThat(writer.command("EXISTS", "soon0", "soon1", "soon2")).isEqualTo(":0\r\n");
        assertThat(writer.command("EXISTS", "forever", "late0", "late19", "more199"))
                .isEqualTo(":4\r\n");
    }

    @Test
    void largeCollectionsOfAnotherDatabaseAreEvictedOnlyAsNeeded() throws IOException {
        choose("allkeys-lru");
        writer.command("SELECT", "3");
        try {
            for (int list = 0; list < 40; list++) {
                List<String> push = new ArrayList<>(List.of("RPUSH", "list" + list));
                IntStream.range(0, 400).forEach(i -> push.add("e".repeat(500)));
                assertThat(writer.command(push.toArray(String[]::new))).isEqualTo(":400\r\n");
            }

            // The small node is a follower, so all writes can be committed before that node notices its shortage.
            await().atMost(PATIENCE)
                    .until(() -> writer.command("EXISTS", "list0").equals(":0\r\n"));
            assertThat(writer.command("EXISTS", "list35", "list36", "list37", "list38", "list39"))
                    .isEqualTo(":5\r\n");
        } finally {
            writer.command("SELECT", "0");
        }
    }

    @Test
    void anUnsupportedPolicyIsRefused() throws IOException {
        assertThat(writer.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu"))
                .startsWith("-ERR ")
                .contains("allkeys-lru", "LFU policies are not supported");
    }

    /** Sets the policy through one node, and checks that the other node reports the policy at once. */
    private static void choose(String policy) throws IOException {
        assertThat(reader.command("CONFIG", "SET", "maxmemory-policy", policy)).isEqualTo(OK);
        assertThat(writer.command("CONFIG", "GET", "maxmemory-policy")).contains(policy);
    }

    /** Sends commands in one pipeline, and expects that each of them succeeds. */
    private static void write(int count, IntFunction<String[]> command) throws IOException {
        for (int i = 0; i < count; i++) {
            writer.send(RawClient.array(command.apply(i)));
        }
        for (int i = 0; i < count; i++) {
            assertThat(writer.reply()).isEqualTo(OK);
        }
    }
}
