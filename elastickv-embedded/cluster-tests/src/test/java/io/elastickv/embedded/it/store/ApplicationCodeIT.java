package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Election;
import io.elastickv.api.Fence;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Watch;
import io.elastickv.embedded.ServicesFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Tests that application code which fails or blocks affects only its own call, in every service. */
class ApplicationCodeIT extends ServicesFixture {
    /** Other JVM languages throw checked exceptions without declaring them. */
    private static final List<Throwable> FAILURES = List.of(
            new IllegalStateException("on purpose"), new OutOfMemoryError("on purpose"), new IOException("on purpose"));

    /** One kind of failure, and a name that no other row of the table uses. */
    private record Fault(String name, Throwable failure) {
        @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "DoNotCallSuggester"})
        <T, E extends Throwable> T raise() throws E {
            throw (E) failure;
        }

        String failOnBad(String text) {
            return text.equals("bad") ? raise() : text;
        }

        /** Returns a codec that can neither encode nor decode the text "bad". */
        Codec<String> codec() {
            return Codecs.of("Picky", text -> b(failOnBad(text)), bytes -> failOnBad(bytes.toUtf8()));
        }
    }

    private record Row(String name, Consumer<Fault> check) {}

    @TestFactory
    Stream<DynamicTest> noFailureEndsAWorkerOrLeavesAFutureIncomplete() {
        return Stream.of(
                        new Row("queue listener's codec", this::queueListenerCodec),
                        new Row("queue listener's handler", this::queueHandler),
                        new Row("queue receive", this::queueReceive),
                        new Row("topic", this::topic),
                        new Row("map", this::map),
                        new Row("range", this::range),
                        new Row("near cache", this::nearCache),
                        new Row("watch", this::watch),
                        new Row("election", this::election),
                        new Row("transaction", this::transaction),
                        new Row("function", this::function))
                .flatMap(row -> FAILURES.stream().map(failure -> {
                    String name = row.name + " with " + failure.getClass().getSimpleName();
                    return DynamicTest.dynamicTest(name, () -> row.check.accept(new Fault(name, failure)));
                }));
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(5)).until(condition);
    }

    private static void assertFails(CompletableFuture<?> future, Class<? extends Throwable> cause) {
        assertThat(future)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(cause);
    }

    private DistributedQueue<String> queueWithBadMessage(Fault fault) {
        List.of("bad", "good").forEach(node.queue(fault.name, Codecs.utf8())::enqueue);
        return client.queue(fault.name, fault.codec()).withMaxDeliveries(1);
    }

    private static void assertOnlyTheBadMessageFails(DistributedQueue<String> queue, Consumer<String> handler) {
        try (var listener = queue.withMaxDeliveries(1).listen(1, message -> handler.accept(message.value()))) {
            until(() -> queue.counts().equals(new DistributedQueue.Counts(0, 0, 0, 1)));
        }
    }

    private void queueListenerCodec(Fault fault) {
        assertOnlyTheBadMessageFails(queueWithBadMessage(fault), value -> {});
    }

    private void queueHandler(Fault fault) {
        queueWithBadMessage(fault);
        assertOnlyTheBadMessageFails(client.queue(fault.name, Codecs.utf8()), fault::failOnBad);
    }

    private void queueReceive(Fault fault) {
        DistributedQueue<String> queue = queueWithBadMessage(fault);
        assertThat(inThread(() -> queue.receive(PATIENCE).orElseThrow().value()))
                .succeedsWithin(PATIENCE)
                .isEqualTo("good");
        queueWithBadMessage(fault);
        assertThat(queue.receiveAsync(PATIENCE)
                        .thenApply(message -> message.map(QueueMessage::value).orElse("")))
                .succeedsWithin(PATIENCE)
                .isEqualTo("good");
        assertFails(queue.enqueueAsync("bad"), fault.failure.getClass());
    }

    private void topic(Fault fault) {
        List<Throwable> errors = new CopyOnWriteArrayList<>();
        var topic = client.topic(fault.name, fault.codec());
        Consumer<Throwable> onError = failure -> {
            errors.add(failure);
            fault.raise();
        };
        try (var subscription = topic.subscribe(text -> fault.raise(), onError, () -> {})) {
            List.of("bad", "good", "good").forEach(node.topic(fault.name, Codecs.utf8())::publish);
            until(() -> errors.size() == 3);
        }
        assertThat(errors.get(0)).isInstanceOf(CodecException.class);
        assertThat(errors.subList(1, 3)).containsOnly(fault.failure);
        assertFails(topic.publishAsync("bad"), fault.failure.getClass());
    }

    private void map(Fault fault) {
        node.map(fault.name, Codecs.utf8(), Codecs.utf8()).put("unreadable", "bad");
        var map = client.map(fault.name, fault.codec(), fault.codec());
        assertThatThrownBy(() -> map.get("unreadable")).isInstanceOf(CodecException.class);
        assertFails(map.async().get("unreadable"), CodecException.class);
        assertFails(map.async().get("bad"), fault.failure.getClass());
        assertFails(map.async().put("key", "bad"), fault.failure.getClass());
        assertFails(map.async().computeIfAbsent("key", key -> fault.raise()), fault.failure.getClass());
        // Concurrent updates of one key share a queue, in which a failed update must not affect the others.
        List<CompletableFuture<?>> failing = new ArrayList<>();
        List<CompletableFuture<?>> working = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            failing.add(map.async().compute("key", (key, old) -> fault.raise()));
            working.add(map.async().merge("key", "x", String::concat));
        }
        failing.forEach(update -> assertFails(update, fault.failure.getClass()));
        working.forEach(update -> assertThat(update).succeedsWithin(PATIENCE));
        assertThat(map.get("key")).contains("xxxx");
    }

    private void range(Fault fault) {
        node.partitionedMap(fault.name, Codecs.utf8(), OrderedCodecs.string(), Codecs.utf8())
                .put("p", "key", "bad");
        var range = client.partitionedMap(fault.name, Codecs.utf8(), OrderedCodecs.string(), fault.codec())
                .partition("p");
        assertFails(range.async().list(10), CodecException.class);
        assertThatThrownBy(() -> range.iterator().next()).isInstanceOf(CodecException.class);
    }

    private void nearCache(Fault fault) {
        var plain = node.map(fault.name, Codecs.utf8(), Codecs.utf8());
        plain.put("key", "bad");
        try (var cache = client.map(fault.name, Codecs.utf8(), fault.codec()).nearCache(NearCacheOptions.defaults())) {
            assertThatThrownBy(() -> cache.get("key")).isInstanceOf(CodecException.class);
            assertFails(cache.getAsync("key"), CodecException.class);
            plain.put("key", "good");
            assertThat(cache.get("key")).contains("good");
        }
    }

    private void watch(Fault fault) {
        var plain = node.map(fault.name, Codecs.utf8(), Codecs.utf8());
        Watch<String, String> watch =
                client.map(fault.name, Codecs.utf8(), fault.codec()).watch().skipUnreadable(unreadable -> {});
        List<String> seen = new CopyOnWriteArrayList<>();
        CompletableFuture<Throwable> ended = new CompletableFuture<>();
        try (var failing = watch.listen(change -> fault.raise(), failure -> {
                    ended.complete(failure);
                    fault.raise();
                });
                var working = watch.continueOnError((change, failure) -> seen.add(change.value()))
                        .listen(change -> fault.raise())) {
            List.of("bad", "good", "better").forEach(value -> plain.put("key", value));
            until(() -> seen.equals(List.of("good", "better")));
            assertThat(ended).succeedsWithin(PATIENCE).isSameAs(fault.failure);
        }
    }

    private void election(Fault fault) {
        AtomicInteger terms = new AtomicInteger();
        AtomicInteger observed = new AtomicInteger();
        Election.Listener candidate = new Election.Listener() {
            @Override
            public void elected(Fence fence) {
                if (terms.incrementAndGet() == 1) {
                    fault.raise();
                }
            }

            @Override
            public void deposed() {
                fault.raise();
            }
        };
        try (var observer = client.coordination().observe(fault.name, leader -> {
            observed.incrementAndGet();
            fault.raise();
        })) {
            until(() -> observed.get() == 1);
            Election election = client.coordination().elect(fault.name, candidate);
            until(() -> terms.get() == 2 && observed.get() >= 2);
            assertThat(election.closeAsync()).succeedsWithin(PATIENCE);
        }
    }

    private void transaction(Fault fault) {
        Bytes key = b(fault.name);
        assertThatThrownBy(() -> client.store().transact(tx -> fault.raise())).isSameAs(fault.failure);
        assertFails(client.asyncStore().transact(tx -> fault.raise()), fault.failure.getClass());
        assertFails(client.asyncStore().transact(List.of(key), tx -> fault.raise()), fault.failure.getClass());
        assertThat(client.asyncStore().transact(List.of(key), tx -> tx.get(key)))
                .succeedsWithin(PATIENCE);
    }

    private void function(Fault fault) {
        String name = "f" + FAILURES.indexOf(fault.failure);
        cluster.running()
                .forEach(member ->
                        member.functions().register(name, (entry, argument) -> b(fault.failOnBad(argument.toUtf8()))));
        assertFails(client.functions().callAsync(name, b(name), b("bad")), RuntimeException.class);
        assertThat(client.functions().call(name, b(name), b("good"))).isEqualTo(b("good"));
    }

    @Test
    void callbacksRunAlthoughTheExecutorThrows() {
        AtomicInteger tasks = new AtomicInteger();
        try (ElastickvNode caller = cluster.clientBuilder("throwing")
                .callbackExecutor(task -> new Fault("", FAILURES.get(tasks.getAndIncrement() % 3)).raise())
                .start()) {
            awaitThirdVersion(caller);
            DistributedQueue<String> queue = caller.queue("throwing", Codecs.utf8());
            for (int i = 0; i < 6; i++) {
                assertThat(queue.enqueueAsync("m")).succeedsWithin(PATIENCE);
            }
            try (var listener = queue.listen(1, message -> {})) {
                until(() -> queue.counts().size() == 0);
            }
        }
    }

    @Test
    void blockedSubscribersOfTopicsAndWatchesDoNotHoldUpEachOther() {
        int subscribers = 300;
        AtomicInteger started = new AtomicInteger();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        Consumer<Object> blocked = event -> {
            started.incrementAndGet();
            released.join();
        };
        var topic = node.topic("blocked", Codecs.utf8());
        var map = numbers(node, "blocked");
        Watch<String, Long> watch = map.watch().from(map.watch().now());
        List<Watch.Registration> registrations = new ArrayList<>();
        try {
            for (int i = 0; i < subscribers; i++) {
                registrations.add(topic.subscribe(blocked));
                registrations.add(watch.listen(blocked));
            }
            topic.publish("message");
            map.put("key", 1L);
            until(() -> started.get() == 2 * subscribers);
        } finally {
            released.complete(true);
            registrations.forEach(Watch.Registration::close);
        }
    }
}
