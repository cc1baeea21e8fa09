package io.elastickv.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.ServicesFixture;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.eventbus.impl.clustered.DefaultNodeSelector;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import io.vertx.tests.eventbus.WrappedClusterManager;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterManagerIT extends ServicesFixture {
    private final List<ElastickvClusterManager> managers = new ArrayList<>();

    private ElastickvClusterManager join(ElastickvNode through) {
        var manager = new ElastickvClusterManager(through);
        Vertx.builder().withClusterManager(manager).buildClustered().await();
        managers.add(manager);
        return manager;
    }

    @AfterEach
    void leave() {
        cluster.heal();
        managers.forEach(manager -> manager.vertx().close().await());
        managers.clear();
    }

    private static MessageConsumer<Object> answer(ElastickvClusterManager manager, String address, String reply) {
        var consumer = manager.vertx().eventBus().consumer(address, message -> message.reply(reply));
        consumer.completion().await();
        return consumer;
    }

    private static Object ask(ElastickvClusterManager manager, String address) {
        return manager.vertx()
                .eventBus()
                .request(address, "", new DeliveryOptions().setSendTimeout(5_000))
                .map(reply -> reply.body())
                .otherwise(failure -> failure instanceof ReplyException reply ? reply.failureType() : failure)
                .await();
    }

    private static Optional<NodeInfo> infoOf(ClusterManager through, String id) {
        return Optional.ofNullable(Future.<NodeInfo>future(promise -> through.getNodeInfo(id, promise))
                .otherwiseEmpty()
                .await());
    }

    private static List<String> eventsOf(ClusterManager manager, String id) {
        List<String> events = new CopyOnWriteArrayList<>();
        manager.nodeListener(new NodeListener() {
            @Override
            public void nodeAdded(String added) {
                if (added.equals(id) && manager.getNodes().contains(id)) {
                    events.add("added");
                }
            }

            @Override
            public void nodeLeft(String left) {
                if (left.equals(id) && !manager.getNodes().contains(id)) {
                    events.add("left");
                }
            }
        });
        return events;
    }

    private long storedSubscriptions() {
        return numbers(node, "ekv.vertx.subscriptions").size();
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(60))
                .ignoreException(UnavailableException.class)
                .until(condition);
    }

    private static void signal(String name, Process process) throws Exception {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor())
                .isZero();
    }

    @Test
    @Tag("ci")
    void aProcessRecoversFromAPauseThatIsLongerThanItsLease() throws Exception {
        var here = join(node);
        var echo = answer(here, "echo", "before");
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(ChildProcess.options(cluster));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), ChildProcess.class.getName()));
        Process child = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(new File("target/paused.log"))
                .start();
        try {
            eventually(() -> ask(here, "relay").equals("before"));
            String id = here.getNodes().stream()
                    .filter(any -> !any.equals(here.getNodeId()))
                    .findAny()
                    .orElseThrow();
            NodeInfo info = infoOf(here, id).orElseThrow();
            assertThat(info.host()).isEqualTo("127.0.0.1");
            List<String> events = eventsOf(here, id);

            signal("STOP", child);
            echo.unregister().await();
            eventually(() -> events.contains("left")
                    && storedSubscriptions() == 0
                    && infoOf(here, id).isEmpty());
            assertThat(ask(here, "relay")).isEqualTo(ReplyFailure.NO_HANDLERS);
            var newcomer = join(client);
            answer(newcomer, "echo", "after");
            signal("CONT", child);

            eventually(() ->
                    ask(newcomer, "relay").equals("after") && ask(here, "relay").equals("after"));
            assertThat(infoOf(here, id)).contains(info);
            await().untilAsserted(() -> assertThat(events).endsWith("left", "added"));
        } finally {
            signal("CONT", child);
            child.destroy();
            child.waitFor();
        }
    }

    @Test
    @Tag("extended")
    void aMemberThatWasCutOffRestoresExactlyItsCurrentConsumers() {
        var here = join(node);
        var cutOff = join(cluster.node(2));
        EventBus bus = cutOff.vertx().eventBus();
        Future.all(IntStream.range(0, 2_000)
                        .mapToObj(i -> bus.consumer("a" + i, message -> message.reply(i))
                                .completion())
                        .toList())
                .await();
        var removed = answer(cutOff, "removed", "");
        List<String> events = eventsOf(cutOff, cutOff.getNodeId());

        cluster.isolate(2);
        var added = bus.consumer("added", message -> message.reply("late")).completion();
        eventually(() -> storedSubscriptions() == 0 && added.failed());
        removed.unregister();
        cluster.heal();

        eventually(() -> ask(here, "added").equals("late") && ask(here, "a1999").equals(1999));
        eventually(() -> storedSubscriptions() == 2_001 && ask(here, "removed") == ReplyFailure.NO_HANDLERS);
        await().untilAsserted(() -> assertThat(events).endsWith("left", "added"));
    }

    @Test
    void everyMessageGetsAnOutcomeWhileConsumersComeAndGo() {
        var sender = join(node);
        var receiver = join(client);
        List<Future<Void>> writes = new ArrayList<>();
        var churn = inThread(() -> {
            IntStream.range(0, 50)
                    .forEach(i -> answer(i % 3 == 0 ? sender : receiver, "churn", "")
                            .unregister()
                            .await());
            return answer(receiver, "churn", "last");
        });
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(1))
                .until(() ->
                        writes.add(sender.vertx().eventBus().sender("churn").write("")) && churn.isDone());
        eventually(() -> writes.stream().allMatch(Future::isComplete)
                && ask(sender, "churn").equals("last"));
    }

    /** Replaces the listener of Vert.x, and returns the number of consumers in the latest update. */
    private static AtomicInteger consumersKnownTo(ClusterManager manager, String address, Runnable beforeUpdate) {
        var known = new AtomicInteger();
        manager.registrationListener(new RegistrationListener() {
            @Override
            public boolean wantsUpdatesFor(String other) {
                return other.equals(address);
            }

            @Override
            public void registrationsUpdated(RegistrationUpdateEvent event) {
                beforeUpdate.run();
                known.set(event.registrations().size());
            }
        });
        return known;
    }

    @Test
    void messagesFollowEveryCompletedChangeOfConsumers() {
        var sender = join(client);
        var receiver = join(node);
        EventBus bus = sender.vertx().eventBus();
        answer(sender, "room", "old");
        assertThat(ask(sender, "room")).isEqualTo("old");
        for (int i = 0; i < 20; i++) {
            var first = new CompletableFuture<Object>();
            var consumer = receiver.vertx().eventBus().consumer("room", message -> first.complete(message.body()));
            consumer.completion().await();
            bus.publish("room", i);
            assertThat(first).succeedsWithin(PATIENCE).isEqualTo(i);

            consumer.unregister().await();
            assertThat(List.of(ask(sender, "room"), ask(sender, "room"))).containsOnly("old");
        }
    }

    @Test
    void aRegistrationWaitsForASlowInstance() {
        var slow = join(client);
        var here = join(node);
        var resume = new CompletableFuture<Boolean>();
        var updating = new CompletableFuture<Boolean>();
        AtomicInteger known = consumersKnownTo(slow, "slow", () -> {
            updating.complete(true);
            resume.join();
        });
        var completion = here.vertx().eventBus().consumer("slow", message -> {}).completion();
        var knownAtCompletion = completion.map(done -> known.get());
        try {
            assertThat(updating).succeedsWithin(PATIENCE);
            await().during(Duration.ofMillis(300)).until(() -> !completion.isComplete());
        } finally {
            resume.complete(true);
        }
        assertThat(knownAtCompletion.await()).isOne();
    }

    /** The request can overtake the watch, which would otherwise be the first to report the address. */
    @Test
    void anInstanceConfirmsOnlyAfterUpdatingAListenerThatHasMadeNoLookup() {
        var here = join(node);
        answer(here, "earlier", "");
        var late = join(client);
        AtomicInteger known = consumersKnownTo(late, "earlier", () -> {});

        node.members()
                .call(Propagation.CALL, Propagation.REQUESTS, Codecs.int64())
                .on(client.members().local(), List.of(here.getNodeId(), "earlier"))
                .join();

        assertThat(known).hasValue(1);
    }

    /** The watch and the request start two reads of the address, which overlap in some rounds. */
    @Test
    void aListenerWithoutLookupsKnowsEveryCompletedRegistration() {
        var other = join(client);
        var here = join(node);
        for (int i = 0; i < 100; i++) {
            AtomicInteger known = consumersKnownTo(other, "round" + i, () -> {});
            var completion =
                    here.vertx().eventBus().consumer("round" + i, message -> {}).completion();
            assertThat(completion.map(done -> known.get()).await())
                    .as("round %d", i)
                    .isOne();
        }
    }

    @Test
    void aRegistrationAsksAgainUntilTheOtherInstanceConfirms() {
        var here = join(node);
        join(client);
        var calls = new AtomicInteger();
        try (var handler = client.members()
                .call(Propagation.CALL, Propagation.REQUESTS, Codecs.int64())
                .handle(request -> calls.incrementAndGet() == 1 ? 0L : 1L)) {
            answer(here, "again", "");
            assertThat(calls).hasValue(2);
        }
    }

    @Test
    @Tag("extended")
    void anInstanceThatNeverConfirmsDoesNotFailARegistration() {
        var here = join(node);
        var faulty = join(client);
        try (var handler = client.members()
                .call(Propagation.CALL, Propagation.REQUESTS, Codecs.int64())
                .handle(request -> 0L)) {
            answer(here, "unconfirmed", "answer");
            assertThat(ask(faulty, "unconfirmed")).isEqualTo("answer");
        }
    }

    @Test
    @Tag("extended")
    void closingWithoutAMajorityDoesNotWaitForOtherInstances() {
        try (LocalCluster failing = LocalCluster.builder()
                .shards(1)
                .requestTimeout(Duration.ofSeconds(5))
                .startAndAwaitReady()) {
            ElastickvNode other = failing.startClient("other");
            var here = join(failing.node(0));
            var there = join(other);
            answer(here, "closing", "");
            var calls = new AtomicInteger();
            try (var handler = other.members()
                    .call(Propagation.CALL, Propagation.REQUESTS, Codecs.int64())
                    .handle(request -> {
                        calls.incrementAndGet();
                        return 0L;
                    })) {
                failing.crash(1);
                failing.crash(2);
                here.vertx().close().await();
                assertThat(calls).hasValue(0);
            }
            other.close();
            there.vertx().close().await();
        }
    }

    @Test
    void aRegistrationDoesNotWaitForAnInstanceOfTheFirstRelease() {
        var here = join(node);
        var old = join(client);
        // Such an instance has no handler.
        client.members()
                .call(Propagation.CALL, Propagation.REQUESTS, Codecs.int64())
                .handle(request -> 0L)
                .close();
        // With a wait of ten seconds each, these registrations would exceed the test's timeout.
        IntStream.range(0, 15).forEach(i -> answer(here, "old" + i, "answer"));
        assertThat(ask(old, "old14")).isEqualTo("answer");
    }

    @Test
    void addressesThatExceedOneCallAreAllAnnounced() {
        var here = join(node);
        join(client);
        List<String> addresses = IntStream.range(0, 60)
                .mapToObj(i -> i + "\"é" + "\1".repeat(20_000))
                .toList();
        List<String> announced = new CopyOnWriteArrayList<>();
        var resume = new CompletableFuture<Long>();
        try (var handler = client.members()
                .call(Propagation.CALL, Propagation.REQUESTS, Codecs.int64())
                .handle(request -> {
                    announced.addAll(request);
                    return resume.join();
                })) {
            var completions = Future.all(addresses.stream()
                    .map(address -> here.vertx()
                            .eventBus()
                            .consumer(address, message -> {})
                            .completion())
                    .toList());
            eventually(() -> storedSubscriptions() >= addresses.size());
            resume.complete(1L);
            completions.await();
            assertThat(addresses.stream().filter(announced::contains).count()).isEqualTo(addresses.size());
        }
    }

    @Test
    void theEventBusListensOnTheNodesBindHostAndAnnouncesItsPublicHost() {
        try (ElastickvNode translated = cluster.clientBuilder("translated")
                .address("localhost", 0)
                .bindAddress("127.0.0.1", 0)
                .start()) {
            var manager = join(translated);
            assertThat(manager.clusterHost()).isEqualTo("127.0.0.1");
            assertThat(manager.clusterPublicHost()).isEqualTo("localhost");
            assertThat(manager.getNodeInfo().host()).isEqualTo("localhost");
            answer(manager, "translated", "reached");
            assertThat(ask(join(node), "translated")).isEqualTo("reached");
            manager.vertx().close().await();
        }
    }

    @Test
    void theEventBusListensOnThePublicHostIfThatHostIsLocal(@TempDir Path directory) throws IOException {
        try (ElastickvNode alone = Elastickv.builder()
                .name("alone")
                .dataDirectory(directory)
                .shards(1)
                .address("127.0.0.2", 0)
                .bindAddress("127.0.0.1", 0)
                .start()) {
            var manager = join(alone);
            assertThat(manager.clusterHost()).isEqualTo("127.0.0.2");
            NodeInfo announced = manager.getNodeInfo();
            new Socket(announced.host(), announced.port()).close();
            manager.vertx().close().await();
        }
    }

    @Test
    void aSendWhoseLookupArrivesAfterTheLastConsumerHasLeftGetsAnOutcome() {
        var manager = join(node);
        Promise<Completable<List<RegistrationInfo>>> lookup = Promise.promise();
        var selector = new DefaultNodeSelector();
        selector.init(new WrappedClusterManager(manager) {
            @Override
            public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
                lookup.succeed(promise);
            }
        });
        manager.registrationListener(selector);
        Future<String> target = Future.future(promise -> selector.selectForSend("leaving", promise));
        for (int i = 0; i < 50; i++) {
            var consumer = answer(manager, "leaving", "");
            assertThat(storedSubscriptions()).isPositive();
            consumer.unregister().await();
        }

        manager.getRegistrations("leaving", lookup.future().await());

        eventually(target::succeeded);
        assertThat(target.result()).isNull();
    }

    @Test
    void aNodeServesOneInstanceAtATime() {
        var first = join(node);
        answer(first, "gone", "");
        assertThatThrownBy(() -> join(node)).hasMessageContaining("already serves");
        assertThat(first.getNodes()).contains(first.getNodeId());
        first.vertx().close().await();
        var second = join(node);
        assertThat(second.getNodes()).contains(second.getNodeId()).doesNotContain(first.getNodeId());
        assertThat(infoOf(second, first.getNodeId())).isEmpty();
    }

    @Test
    void vertxClosesAfterItsNode() {
        ElastickvNode early = cluster.startClient("early");
        var manager = join(early);
        answer(manager, "early", "");
        manager.vertx().sharedData().getLock("early").await();
        early.close();
        manager.vertx().close().await();
        assertThat(manager.isActive()).isFalse();
    }

    @Test
    void invalidArgumentsFailTheFuture() {
        Vertx vertx = join(node).vertx();
        String tooLong = "n".repeat(100_000);
        var data = vertx.sharedData();
        assertThat(List.<Future<?>>of(
                        data.getAsyncMap(tooLong),
                        data.getCounter(tooLong),
                        data.getLock(tooLong),
                        vertx.eventBus().consumer(tooLong, message -> {}).completion(),
                        vertx.eventBus().sender(tooLong).write("")))
                .allSatisfy(future -> assertThatThrownBy(future::await).isInstanceOf(InvalidRequestException.class));
        var map = data.getAsyncMap("refusing").await();
        assertThatThrownBy(map.put("k", new File("f"))::await).hasMessageContaining("is not allowed");
        assertThatThrownBy(map.put("k", new JsonObject() {})::await).hasMessageContaining("no-argument constructor");
        assertThatThrownBy(map.put("k", "v", -1)::await).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void theStoredFormatIsStable() {
        var codec = new SharedDataCodec(Codecs.of("number", any -> b("7"), any -> 7), null);
        Map.of(
                        "a",
                        "sa",
                        Buffer.buffer("a"),
                        "ba",
                        7,
                        "o7",
                        new JsonObject(),
                        "c\0\0\0\35io.vertx.core.json.JsonObject\0\0\0\2{}")
                .forEach((value, stored) -> {
                    assertThat(codec.encode(value)).isEqualTo(b(stored));
                    assertThat(codec.decode(b(stored))).isEqualTo(value);
                });
    }

    @Test
    void aLateListenerDoesNotTakeANewInstanceForAFailedOne() {
        var here = join(node);
        var leaving = join(client);
        Map<String, String> verticles = here.getSyncMap("__vertx.haInfo");
        var resume = new CompletableFuture<Boolean>();
        var failed = new CompletableFuture<List<String>>();
        here.nodeListener(new NodeListener() {
            @Override
            public void nodeAdded(String id) {}

            @Override
            public void nodeLeft(String id) {
                resume.join();
                failed.complete(verticles.entrySet().stream()
                        .map(Map.Entry::getKey)
                        .filter(key -> !here.getNodes().contains(key))
                        .toList());
            }
        });
        verticles.put(leaving.getNodeId(), "{}");
        leaving.vertx().close().await();
        verticles.put(join(client).getNodeId(), "{}");
        resume.complete(true);
        assertThat(failed).succeedsWithin(PATIENCE).isEqualTo(List.of(leaving.getNodeId()));
    }
}
