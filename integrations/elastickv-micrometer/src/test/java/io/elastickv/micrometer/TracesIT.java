package io.elastickv.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.Coordination;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.FencedLock;
import io.elastickv.api.Grant;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.transport.SenderContext;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TracesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static LocalCluster cluster;

    private final ExportedSpans spans = new ExportedSpans();
    private final ExportedSpans remoteSpans = new ExportedSpans();
    private final ElastickvNode node = ObservedStores.observeNode(cluster.node(0), spans.registry());
    private final ElastickvNode remote = ObservedStores.observeNode(cluster.node(1), remoteSpans.registry());

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(1)
                .requestTimeout(PATIENCE)
                .startAndAwaitReady();
        cluster.running().forEach(each -> each.members().list());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private Observation request() {
        return Observation.createNotStarted("request", spans.registry());
    }

    private static void assertChild(SpanData child, SpanData parent) {
        assertThat(child.getTraceId()).isEqualTo(parent.getTraceId());
        assertThat(child.getParentSpanId()).isEqualTo(parent.getSpanId());
    }

    private void assertRequestMade(String... operations) {
        SpanData request = spans.named("request");
        assertThat(spans.all())
                .filteredOn(span -> !span.equals(request))
                .allSatisfy(span -> assertChild(span, request))
                .extracting(SpanData::getName)
                .containsExactlyElementsOf(
                        Stream.of(operations).map("elastickv "::concat).toList());
        assertThat(spans.all().toString()).doesNotContain("private");
    }

    @Test
    void everyKindOfWaitHasASpan() throws InterruptedException {
        Coordination coordination = node.coordination().withLease(PATIENCE);
        request().observeChecked(() -> {
            for (FencedLock lock : List.of(
                    coordination.lock("private"),
                    coordination.readWriteLock("private").readLock(),
                    node.map("locked", Codecs.utf8(), Codecs.utf8()).lockFor("private"))) {
                lock.lock();
                assertThat(lock.isHeldByCurrentThread()).isTrue();
                lock.unlock();
            }
            coordination.semaphore("private permits", 2).acquire().close();
            assertThat(coordination.latch("private", 1).await(Duration.ofMillis(1)))
                    .isFalse();
        });
        assertRequestMade(
                "lock.lock",
                "lock.unlock",
                "lock.lock",
                "lock.unlock",
                "lock.lock",
                "lock.unlock",
                "semaphore.acquire",
                "latch.await");
    }

    @Test
    void theSpanOfAFailedLockCallDoesNotRevealTheKey() {
        FencedLock lock = node.map("unheld", Codecs.utf8(), Codecs.utf8()).lockFor("private");
        assertThatThrownBy(lock::unlock)
                .isInstanceOf(IllegalMonitorStateException.class)
                .hasMessageContaining("private");
        SpanData span = spans.named("elastickv lock.unlock");
        assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
        assertThat(span.toString()).contains("IllegalMonitorStateException").doesNotContain("private");
    }

    @Test
    void aWaitEndsWithItsGrantAndItsStagesContinueTheTrace() throws Exception {
        var map = node.map("stages", Codecs.utf8(), Codecs.utf8()).async();
        Grant held = remote.coordination().mutex("stages").acquire();
        CompletableFuture<?> done = request()
                .observe(() -> node.coordination()
                        .mutex("stages")
                        .acquireAsync()
                        .thenCompose(Grant::closeAsync)
                        .thenCompose(any -> map.put("private", "private"))
                        .thenComposeAsync(any -> map.get("private"))
                        .thenComposeAsync(any -> map.remove("private"), task -> new Thread(task).start()));
        assertThat(spans.names()).containsExactly("request");
        held.close();
        done.get(60, TimeUnit.SECONDS);
        assertRequestMade("semaphore.acquire-async", "map put", "map get", "map remove");
    }

    @Test
    void everyKindOfStageRunsInTheTraceAndLeavesItsThreadClean() throws Exception {
        Observation request = request().start();
        for (Method method : CompletionStage.class.getMethods()) {
            if (method.getParameterCount() == 0) {
                continue;
            }
            var future = new TracedFuture<String>(new TracePosition(spans.registry(), request, false));
            var seen = new CompletableFuture<Observation>();
            Object[] arguments = Stream.of(method.getParameterTypes())
                    .map(type -> type == CompletionStage.class
                            ? future
                            : type == Executor.class
                                    ? (Executor) Runnable::run
                                    : Proxy.newProxyInstance(
                                            getClass().getClassLoader(),
                                            new Class<?>[] {type},
                                            (proxy, called, given) -> {
                                                seen.complete(spans.registry().getCurrentObservation());
                                                return future;
                                            }))
                    .toArray();
            method.invoke(future, arguments);
            if (method.getName().startsWith("exceptionally")) {
                future.cancel(false);
            } else {
                future.complete("done");
            }
            assertThat(seen.get(60, TimeUnit.SECONDS)).as(method.toString()).isSameAs(request);
            assertThat(spans.registry().getCurrentObservation()).isNull();
        }
    }

    @Test
    void aWithdrawnWaitDoesNotKeepThePermit() throws InterruptedException {
        var mutex = node.coordination().mutex("withdrawn");
        Grant held = mutex.acquire();
        assertThat(mutex.acquireAsync().cancel(false)).isTrue();
        assertThat(mutex.tryAcquireAsync(1, PATIENCE).complete(Optional.empty()))
                .isTrue();
        assertThat(spans.all()).hasSize(3);
        held.close();
        mutex.tryAcquire(PATIENCE).orElseThrow().close();
    }

    @Test
    void aCancellationLosesAgainstAResultThatIsBeingHandedOver() {
        var source = new CompletableFuture<String>();
        var given = CallFuture.of(TracePosition.current(spans.registry()), source);
        // The stage that was attached last runs first.
        var cancelled = source.thenApply(any -> !given.isDone() && !given.cancel(false) && given.isDone());
        source.complete("permit");
        assertThat(cancelled).isCompletedWithValue(true);
        assertThat(given).isCompletedWithValue("permit");
    }

    @Test
    void scansHaveASpanForEachPageEvenIfTheyStopEarly() {
        var map = node.map("scanned", Codecs.utf8(), Codecs.utf8());
        var index = map.index("value", Codecs.utf8(), value -> value);
        var set = node.set("scanned", Codecs.utf8());
        var sorted = node.sortedSet("scanned", Codecs.utf8());
        map.putAll(Map.of("private 1", "private", "private 2", "private"));
        set.add("private");
        sorted.add("private", 1);
        spans.clear();
        request().observe(() -> {
            map.entries().forEach(entry -> {});
            assertThat(map.asMap().values().stream().toList()).hasSize(2);
            assertThat(map.asMap().keySet().toArray()).hasSize(2);
            assertThat(map.range().iterator().next()).isNotNull();
            assertThat(index.stream().findFirst()).isPresent();
            assertThat(set.stream().count()).isOne();
            assertThat(sorted.stream().count()).isOne();
            cluster.node(0).set("scanned", Codecs.utf8()).forEach(unobserved -> {});
        });
        assertRequestMade(
                "entries.scan",
                "as-map.values.scan",
                "as-map.key-set.to-array",
                "range.scan",
                "index.scan",
                "set.scan",
                "sorted-set.scan");
        assertThat(map.asMap().keySet().equals(Set.of("private 1", "private 2")))
                .isTrue();
    }

    @Test
    void everyDeliveryOfAMessageContinuesTheTraceOfItsEnqueue() {
        request().observe(() -> node.queue("retried", Codecs.utf8()).enqueue("private"));
        var listener = remote.queue("retried", Codecs.utf8())
                .withRetryDelay(Duration.ZERO)
                .listen(1, message -> {
                    if (message.deliveries() == 1) {
                        throw new IllegalStateException("refused");
                    }
                    remote.counter(message.value()).incrementAndGet();
                });
        SpanData work = remoteSpans.named("elastickv counter.increment-and-get");
        listener.close();
        assertRequestMade("queue.enqueue");
        List<SpanData> handled =
                remoteSpans.all().stream().filter(span -> !span.equals(work)).toList();
        assertThat(handled).hasSize(2).allSatisfy(span -> assertChild(span, spans.named("elastickv queue.enqueue")));
        assertThat(handled.get(0).getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
        assertChild(work, handled.get(1));
    }

    private SpanData handleOne(ElastickvNode consumer, String queue) {
        remoteSpans.clear();
        var listener = ObservedStores.observeNode(consumer, remoteSpans.registry())
                .queue(queue, Codecs.utf8())
                .listen(1, message -> assertThat(message.value()).isEqualTo("job"));
        SpanData handled = remoteSpans.named("elastickv queue.handle");
        listener.close();
        assertThat(handled.getStatus().getStatusCode()).isNotEqualTo(StatusCode.ERROR);
        return handled;
    }

    @Test
    void aMessageFromAnAsynchronousTransactionContinuesTheTrace() {
        var queue = node.queue("outbox", Codecs.utf8());
        request()
                .observe(() -> node.asyncStore().transact(tx -> tx.enqueue(queue, "job")))
                .join();
        assertThat(handleOne(remote, "outbox").getTraceId())
                .isEqualTo(spans.named("request").getTraceId());
    }

    @Test
    void largeBaggageIsDroppedButTheTraceContinues() {
        spans.registry().observationConfig().observationHandler(new ObservationHandler<SenderContext<Object>>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return context instanceof SenderContext;
            }

            @Override
            public void onStart(SenderContext<Object> context) {
                context.getSetter().set(context.getCarrier(), "baggage", "x".repeat(100_000));
            }
        });
        node.queue("baggage", Codecs.utf8()).enqueueAsync("job").join();
        assertChild(handleOne(remote, "baggage"), spans.named("elastickv queue.enqueueAsync"));
    }

    @Test
    void messagesCarryNoTraceWhileReleasedNodesMayReadThem(@TempDir Path directory) {
        node.queue("imported", Codecs.utf8()).enqueue("job");
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);
        try (var older = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.maxClusterVersion(ClusterVersion.FIFTH))
                .startAndAwaitReady()) {
            ObservedStores.observeNode(older.node(0), spans.registry())
                    .queue("older", Codecs.utf8())
                    .enqueue("job");
            older.node(0).backups().importFrom(directory.resolve("backup"), ImportMode.OVER_EXISTING, PATIENCE);
            for (String queue : List.of("older", "imported")) {
                assertThat(handleOne(older.node(0), queue)
                                .getParentSpanContext()
                                .isValid())
                        .as(queue)
                        .isFalse();
            }
        }
    }

    @Test
    void theHandlerOfAMemberContinuesTheTrace() {
        var member = remote.members().local();
        remote.members().call("echo", Codecs.utf8(), Codecs.utf8()).handle(text -> text);
        var echo = node.members().call("echo", Codecs.utf8(), Codecs.utf8()).withTimeout(PATIENCE);
        assertThat(request().observe(() -> echo.on(member, "private")).join()).isEqualTo("private");
        assertRequestMade("member.on");
        assertChild(remoteSpans.named("elastickv member.handle"), spans.named("elastickv member.on"));

        remoteSpans.clear();
        await().atMost(PATIENCE).until(() -> node.members().list().contains(member));
        var answers = echo.onAll("all");
        assertThat(answers.get(member).join()).isEqualTo("all");
        assertThatThrownBy(answers.get(node.members().local())::join).hasMessageContaining("no handler");
        assertChild(remoteSpans.named("elastickv member.handle"), spans.named("elastickv member.onAll"));

        remoteSpans.clear();
        spans.clear();
        remote.members()
                .call("echo", Codecs.utf8(), Codecs.utf8())
                .handleAsync(text -> CompletableFuture.supplyAsync(() -> text));
        assertThat(echo.on(member, "later").join()).isEqualTo("later");
        assertChild(remoteSpans.named("elastickv member.handle"), spans.named("elastickv member.on"));
    }
}
