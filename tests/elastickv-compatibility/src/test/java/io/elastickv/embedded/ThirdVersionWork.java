package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import redis.clients.jedis.AbstractTransaction;

/**
 * Uses the services of cluster version 3: queues, listeners, sets, topics, ranges, and Redis commands and scripts. This
 * class also runs with the libraries of release 0.2.0, and so may use only the API of that release.
 */
final class ThirdVersionWork implements ServicesLoad.Work {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Short, because a listener of release 0.2.0 leaves its prefetched messages hidden when it is closed. */
    private static final Duration VISIBILITY = Duration.ofSeconds(3);

    private static final Bytes FORWARDED = Bytes.utf8("forwarded");
    private static final String SCRIPT = "redis.call('HINCRBY', KEYS[1], 'count', 1)"
            + " redis.call('SADD', KEYS[2], ARGV[1]) return redis.call('SISMEMBER', KEYS[2], ARGV[1])";

    private final Map<String, Long> lastMessageByLoad = new ConcurrentHashMap<>();
    private final AtomicLong gaps = new AtomicLong();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private ElastickvNode node;
    private RedisSession redis;
    private String scriptHash;
    private List<DistributedQueue.Listener> listeners;
    private Watch.Registration subscription;

    @Override
    public void start(ElastickvNode node, Consumer<String> failures) {
        this.node = node;
        redis = new RedisSession(node, InstantSource.system());
        scriptHash = redis.jedis.scriptLoad(SCRIPT);
        listeners = listen(node, failures);
        subscription = news().subscribe(
                        message -> {
                            String[] parts = message.split(":");
                            long number = Long.parseLong(parts[1]);
                            Long previous = lastMessageByLoad.put(parts[0], number);
                            if (previous != null && number != previous + 1) {
                                failures.accept("the topic delivered " + number + " after " + previous);
                            }
                        },
                        error -> failures.accept("topic: " + error),
                        () -> {
                            lastMessageByLoad.clear();
                            gaps.incrementAndGet();
                        });
    }

    /** Starts listeners that forward each order to the invoices in a transaction, and that record each invoice. */
    private static List<DistributedQueue.Listener> listen(ElastickvNode node, Consumer<String> failures) {
        Consumer<QueueMessage<String>> forward =
                order -> node.store().withTimeout(TIMEOUT).transact(tx -> {
                    if (tx.acknowledge(order)) {
                        tx.enqueue(queue(node, "invoices"), order.value());
                        long count =
                                tx.get(FORWARDED).map(Codecs.int64()::decode).orElse(0L);
                        tx.put(FORWARDED, Codecs.int64().encode(count + 1));
                    }
                    return null;
                });
        Consumer<QueueMessage<String>> record = invoice -> invoiced(node).add(invoice.value());
        return List.of(
                queue(node, "orders").listen(2, reporting(forward, failures)),
                queue(node, "invoices").listen(2, reporting(record, failures)));
    }

    /** Reports a handler's failure, which the listener would hide by delivering the message again. */
    private static <T> Consumer<T> reporting(Consumer<T> handler, Consumer<String> failures) {
        return message -> {
            try {
                handler.accept(message);
            } catch (RuntimeException e) {
                failures.accept("handler: " + e);
                throw e;
            }
        };
    }

    @Override
    public void iterate(String load, long iteration) {
        String id = load + ":" + iteration;
        queue(node, "orders").enqueue(id, Duration.ofMillis(iteration % 2 * 20));
        receiveAndReject(id);
        useSetsAndRanges(id, iteration);
        long gapsBefore = gaps.get();
        news().publish(id);
        useRedis(id, iteration);
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .atMost(TIMEOUT)
                .until(() -> lastMessageByLoad.getOrDefault(load, -1L) == iteration || gaps.get() > gapsBefore);
    }

    /** Every load adds a message before it takes one, so a message is always available. */
    private void receiveAndReject(String id) {
        DistributedQueue<String> shared = node.queue("shared", Codecs.utf8()).withMaxDeliveries(1_000);
        shared.enqueue(id);
        QueueMessage<String> first = shared.receive(TIMEOUT).orElseThrow();
        assertThat(first.extend(Duration.ofMinutes(1))).as("extend").isTrue();
        assertThat(first.reject(Duration.ZERO)).as("reject").isTrue();
        assertThat(shared.receive(TIMEOUT).orElseThrow().acknowledge())
                .as("acknowledge")
                .isTrue();
        assertThat(shared.counts().deadLetters()).isZero();
    }

    private void useSetsAndRanges(String id, long iteration) {
        DistributedSortedSet<String> pool = node.sortedSet("pool", Codecs.utf8());
        assertThat(pool.add(id, (double) iteration)).as("add").isTrue();
        assertThat(pool.rangeByScore(0, Double.MAX_VALUE, 3)).isNotEmpty();
        assertThat(pool.popLowest()).isPresent();
        node.sortedSet("scores", Codecs.utf8()).incrementScore("total", 1);

        DistributedMap<String, String> lines = node.map("lines", Codecs.utf8(), Codecs.utf8());
        lines.put("{" + id + "}1", id);
        assertThat(lines.range().startingWith("{" + id + "}").delete()).isOne();
    }

    private void useRedis(String id, long iteration) {
        redis.call("INCR r:count");
        assertThat(redis.call("SET r:" + id + " v EX 600")).isEqualTo("OK");
        assertThat(redis.call("GETDEL r:" + id)).isEqualTo("v");
        redis.call("RPUSH r:list " + id);
        assertThat(redis.call("BLPOP r:list 20")).startsWith("[r:list ");
        redis.call("ZADD r:ranks " + iteration + " " + id);
        redis.call("XADD r:stream * id " + id);
        redis.call("SETBIT r:bits " + iteration * 1_000 % 100_000 + " 1");
        redis.call("PUBLISH r:channel " + id);
        assertThat(redis.jedis.evalsha(scriptHash, 2, "r:hash", "r:set", id)).isEqualTo(1L);
        try (AbstractTransaction transfer = redis.jedis.multi()) {
            transfer.incr("r:{a}");
            transfer.decr("r:{b}");
            List<Object> balances = transfer.exec();
            assertThat((Long) balances.get(0) + (Long) balances.get(1)).isZero();
        }
        assertThat(redis.call("KEYS r:cou*")).isEqualTo("[r:count]");
        assertThat(redis.call("INFO")).contains("redis_version");
    }

    @Override
    public void stop() {
        if (stopped.compareAndSet(false, true)) {
            listeners.forEach(DistributedQueue.Listener::close);
            subscription.close();
            redis.close();
        }
    }

    /** Drains the queues, and checks that each iteration has taken effect exactly once. All loads must be stopped. */
    static void checkTotals(ElastickvNode node, long iterations) {
        List<DistributedQueue.Listener> draining = listen(node, System.out::println);
        try {
            await().atMost(ReleaseUpgrade.PATIENCE).until(() -> invoiced(node).size() == iterations);
        } finally {
            draining.forEach(DistributedQueue.Listener::close);
        }
        assertThat(node.store().get(FORWARDED).orElseThrow().value())
                .isEqualTo(Codecs.int64().encode(iterations));
        assertThat(queue(node, "shared").counts()).isEqualTo(new DistributedQueue.Counts(0, 0, 0, 0));
        assertThat(node.sortedSet("pool", Codecs.utf8()).size()).isZero();
        assertThat(node.sortedSet("scores", Codecs.utf8()).score("total")).hasValue((double) iterations);
        try (RedisSession redis = new RedisSession(node, InstantSource.system())) {
            for (String count : List.of(
                    "GET r:count", "ZCARD r:ranks", "XLEN r:stream", "HGET r:hash count", "SCARD r:set", "GET r:{a}")) {
                assertThat(redis.call(count)).as(count).isEqualTo(Long.toString(iterations));
            }
        }
    }

    private Topic<String> news() {
        return node.topic("news", Codecs.utf8());
    }

    private static DistributedQueue<String> queue(ElastickvNode node, String name) {
        return node.queue(name, Codecs.utf8()).withVisibilityTimeout(VISIBILITY);
    }

    private static DistributedSet<String> invoiced(ElastickvNode node) {
        return node.set("invoiced", Codecs.utf8());
    }
}
