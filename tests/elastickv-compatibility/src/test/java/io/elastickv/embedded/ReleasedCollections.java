package io.elastickv.embedded;

import static io.elastickv.embedded.ReleasedContents.LIFETIME;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedQueue.Counts;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.DistributedSortedSet.Scored;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The ranges, queues, sets and topics in released data. {@link #write} uses the API of release 0.2.0. */
final class ReleasedCollections {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final List<String> FEW = List.of("a", "b", "c");

    /** Enough members for many pages. */
    static final List<String> MANY =
            IntStream.range(0, 600).mapToObj("member-%04d"::formatted).toList();

    private static final String LARGE = "large".repeat(20_000);
    private static final List<String> READY = List.of("ready 1", LARGE, "ready 2");

    record OrderId(String customer, Instant placed) {}

    private final ElastickvNode node;
    private final DistributedQueue<String> jobs;
    private final DistributedMap<OrderId, Long> orders;
    private final DistributedMap<Long, String> numbers;
    private final Topic<String> news;

    ReleasedCollections(ElastickvNode node) {
        this.node = node;
        this.jobs = node.queue("jobs", Codecs.utf8()).withVisibilityTimeout(LIFETIME);
        this.orders =
                node.map("orders", OrderedCodecs.partitioned(OrderedCodecs.record(OrderId.class)), Codecs.int64());
        this.numbers = node.map("numbers", OrderedCodecs.int64(), Codecs.utf8());
        this.news = node.topic("news", Codecs.utf8());
    }

    void write(Properties notes) {
        for (long i = -20; i < 20; i++) {
            numbers.put(i, "n" + i);
            orders.put(order(i), i);
        }
        numbers.range().from(10L).delete();

        jobs.enqueue("acknowledged");
        take(jobs).acknowledge();
        for (String dead : List.of("dead 1", "dead 2")) {
            jobs.enqueue(dead);
            take(jobs.withMaxDeliveries(1)).reject(Duration.ZERO);
        }
        jobs.enqueue("in flight");
        take(jobs);
        jobs.enqueue("last delivery in flight");
        take(jobs.withMaxDeliveries(1));
        jobs.enqueue("rejected with a delay");
        take(jobs).reject(LIFETIME);
        jobs.enqueue("delayed", LIFETIME);
        jobs.enqueue("rejected");
        take(jobs).reject(Duration.ZERO);
        READY.forEach(ready -> notes.setProperty("lastId", "" + node.store().transact(tx -> tx.enqueue(jobs, ready))));
        DistributedQueue<String> drained = node.queue("drained", Codecs.utf8());
        notes.setProperty("drainedId", "" + drained.enqueue("only"));
        take(drained).acknowledge();

        for (List<String> members : List.of(FEW, MANY)) {
            set(members).addAll(members);
            sorted(members).addAll(scored(members).stream().collect(Collectors.toMap(Scored::member, Scored::score)));
        }
        set(FEW).expire(Expiry.after(LIFETIME));
        sorted(MANY).expire(Expiry.after(LIFETIME));
        try (Watch.Registration subscribed = news.subscribe(message -> {})) {
            news.publish("before the upgrade");
        }
    }

    void check() {
        assertThat(numbers.range().stream().map(Map.Entry::getKey))
                .isEqualTo(IntStream.range(-20, 10).mapToObj(i -> (long) i).toList());
        assertThat(numbers.range().before(0L).reversed().list(2))
                .containsExactly(Map.entry(-1L, "n-1"), Map.entry(-2L, "n-2"));
        assertThat(orders.range().withComponents("ann").stream())
                .isEqualTo(IntStream.range(-10, 10)
                        .mapToObj(i -> Map.entry(order(2L * i), 2L * i))
                        .toList());
        assertThat(orders.size()).isEqualTo(40);

        assertThat(jobs.counts()).isEqualTo(new Counts(4, 2, 2, 2));
        assertThat(jobs.deadLetters(10)).map(QueueMessage::value).containsExactly("dead 1", "dead 2");
        for (List<String> members : List.of(FEW, MANY)) {
            assertThat(set(members).stream()).containsExactlyInAnyOrderElementsOf(members);
            assertThat(set(members).size()).isEqualTo(members.size());
            assertThat(sorted(members).stream()).isEqualTo(scored(members));
            assertThat(sorted(members).rank(members.get(2))).hasValue(2);
        }
    }

    void keepUsing(Properties notes) throws Exception {
        assertThat(orders.range().withComponents("bob").delete()).isEqualTo(20);

        assertThat(jobs.enqueue("new")).isGreaterThan(Long.parseLong(notes.getProperty("lastId")));
        assertThat(node.queue("drained", Codecs.utf8()).enqueue("new"))
                .isGreaterThan(Long.parseLong(notes.getProperty("drainedId")));
        assertThat(drain(5)).containsExactly("rejected/2", "ready 1/1", LARGE + "/1", "ready 2/1", "new/1");
        assertThat(jobs.requeueDeadLetters()).isEqualTo(2);
        assertThat(drain(2)).containsExactly("dead 1/1", "dead 2/1");
        assertThat(jobs.counts()).isEqualTo(new Counts(0, 2, 2, 0));

        for (List<String> members : List.of(FEW, MANY)) {
            assertThat(set(members).addAll(MANY)).isEqualTo(members.equals(MANY) ? 0 : MANY.size());
            assertThat(set(members).removeAll(members)).isEqualTo(members.size());
            assertThat(sorted(members).incrementScore(members.get(0), 1_000)).isEqualTo(1_000);
            assertThat(sorted(members).popHighest()).contains(new Scored<>(members.get(0), 1_000));
            assertThat(sorted(members).removeByScore(0, 1_000)).isEqualTo(members.size() - 1);
        }

        CompletableFuture<String> received = new CompletableFuture<>();
        try (Watch.Registration subscribed = news.subscribe(received::complete)) {
            news.publish("after the upgrade");
            assertThat(received.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isEqualTo("after the upgrade");
        }
    }

    void checkAfterLifetime() {
        assertThat(drain(7))
                .hasSize(7)
                .contains("in flight/2", "rejected with a delay/2", "delayed/1", "rejected/2", "ready 2/1");
        assertThat(jobs.deadLetters(10))
                .map(QueueMessage::value)
                .containsExactlyInAnyOrder("dead 1", "dead 2", "last delivery in flight");
        assertThat(set(FEW).size()).isZero();
        assertThat(sorted(MANY).size()).isZero();
        assertThat(set(MANY).size()).isEqualTo(MANY.size());
    }

    /** Acknowledges messages, and returns the value and the number of deliveries of each. */
    private List<String> drain(int count) {
        List<String> taken = new ArrayList<>();
        while (taken.size() < count) {
            QueueMessage<String> message = take(jobs);
            assertThat(message.acknowledge()).isTrue();
            taken.add(message.value() + "/" + message.deliveries());
        }
        return taken;
    }

    private static QueueMessage<String> take(DistributedQueue<String> queue) {
        return queue.receive(PATIENCE).orElseThrow();
    }

    private static OrderId order(long number) {
        return new OrderId(number % 2 == 0 ? "ann" : "bob", Instant.ofEpochSecond(number));
    }

    private static List<Scored<String>> scored(List<String> members) {
        return IntStream.range(0, members.size())
                .mapToObj(i -> new Scored<>(members.get(i), i / 2.0))
                .toList();
    }

    private DistributedSet<String> set(List<String> members) {
        return node.set("java-set-" + members.size(), Codecs.utf8());
    }

    private DistributedSortedSet<String> sorted(List<String> members) {
        return node.sortedSet("java-sorted-" + members.size(), Codecs.utf8());
    }
}
