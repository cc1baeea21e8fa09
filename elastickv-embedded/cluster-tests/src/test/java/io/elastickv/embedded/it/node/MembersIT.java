package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterMember;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.MemberCall;
import io.elastickv.api.Members;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MembersIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static LocalCluster cluster;
    private static ElastickvNode caller;
    private static ElastickvNode callee;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .shards(1)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.attribute("role", i == 0 ? "web" : "worker"))
                .startAndAwaitReady();
        caller = cluster.node(0);
        callee = cluster.node(1);
        cluster.running().forEach(node -> node.members().list());
        awaitMembers(3);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void awaitMembers(int count) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(caller.members().list()).hasSize(count));
    }

    private static MemberCall<String, String> call(ElastickvNode node, String name) {
        return node.members().call(name, Codecs.utf8(), Codecs.utf8());
    }

    private static CompletableFuture<String> ask(String name, String argument) {
        return call(caller, name).on(callee.members().local(), argument);
    }

    private static void assertFails(CompletableFuture<?> future, Class<? extends Throwable> type, String message) {
        assertThat(future)
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(type)
                .withMessageContaining(message);
    }

    @Test
    void aCallReachesAllMembersThatMatch() {
        cluster.running().forEach(node -> call(node, "name").handle(prefix -> prefix + node.name()));
        var answers = call(caller, "name").onAll("I am ");
        assertThat(answers.keySet()).containsExactlyElementsOf(caller.members().list());
        answers.forEach((member, answer) -> assertThat(answer.join()).isEqualTo("I am " + member.name()));
        assertThat(call(callee, "name")
                        .onAll(member -> "web".equals(member.attributes().get("role")), ""))
                .containsOnlyKeys(caller.members().local());
    }

    @Test
    void aHandlerMayCallBack() {
        call(caller, "inner").handle(text -> text + "!");
        call(callee, "outer")
                .handle(text ->
                        call(callee, "inner").on(caller.members().local(), text).join());
        var answers = IntStream.range(0, 500).mapToObj(i -> ask("outer", "a")).toList();
        assertThat(answers).map(CompletableFuture::join).containsOnly("a!");
    }

    @Test
    void handlersThatOccupyAllThreadsCanStillCallEachOther() {
        CountDownLatch occupied = new CountDownLatch(2 * 32);
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        List<ElastickvNode> nodes = List.of(caller, callee);
        for (int i = 0; i < 2; i++) {
            MemberCall<String, String> hop = call(nodes.get(i), "hop");
            ClusterMember other = nodes.get(1 - i).members().local();
            hop.handle(way -> {
                occupied.countDown();
                release.join();
                // The second call is made by the thread that completes the first.
                return way.isEmpty()
                        ? "end"
                        : hop.on(other, "")
                                .thenCompose(end -> hop.on(other, way.substring(1)))
                                .join();
            });
        }
        var answers = IntStream.range(0, 100)
                .mapToObj(i -> call(caller, "hop").on(nodes.get(i % 2).members().local(), "123"))
                .toList();
        await().atMost(PATIENCE).until(() -> occupied.getCount() == 0);
        release.complete(true);
        assertThat(answers).map(CompletableFuture::join).containsOnly("end");
    }

    @Test
    void aHandlerThatReturnsAFutureOccupiesNoThreadButTakesALimitedNumberOfCalls() {
        CompletableFuture<String> release = new CompletableFuture<>();
        AtomicInteger runs = new AtomicInteger();
        call(callee, "later").handleAsync(text -> {
            runs.incrementAndGet();
            return release.minimalCompletionStage();
        });
        var answers = IntStream.range(0, 4_096).mapToObj(i -> ask("later", "")).toList();
        await().atMost(PATIENCE).until(() -> runs.get() == 4_096);
        var more = IntStream.range(0, 33).mapToObj(i -> ask("later", "")).toArray(CompletableFuture<?>[]::new);
        assertFails(CompletableFuture.anyOf(more), OverloadedException.class, "too many calls");
        release.complete("done");
        assertThat(answers).map(CompletableFuture::join).containsOnly("done");
        assertThat(ask("later", "").join()).isEqualTo("done");
    }

    @Test
    void aFutureThatFailsOrIsMissingFailsTheCall() {
        call(callee, "future").handleAsync(text -> switch (text) {
            case "fail" -> CompletableFuture.supplyAsync(() -> text.substring(9));
            case "empty" -> CompletableFuture.completedFuture(null);
            default -> null;
        });
        assertFails(ask("future", "fail"), MemberCall.HandlerException.class, "failed: java.lang.StringIndexOutOf");
        assertFails(ask("future", "empty"), MemberCall.HandlerException.class, "the result is null");
        assertFails(ask("future", "null"), MemberCall.HandlerException.class, "the future is null");
    }

    @Test
    void futuresThatNeverCompleteLoseTheirPlacesAtTheTimeout() {
        call(callee, "never")
                .handleAsync(
                        text -> text.isEmpty() ? new CompletableFuture<>() : CompletableFuture.completedFuture(text));
        var impatient = call(caller, "never").withTimeout(Duration.ofSeconds(2));
        var answers = IntStream.range(0, 4_200)
                .mapToObj(i -> impatient.on(callee.members().local(), ""))
                .toList();
        assertThat(answers).allMatch(answer -> catchThrowable(answer::join) != null);
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> ask("never", "a").join().equals("a"));
    }

    @Test
    void failuresTellWhetherTheHandlerRan() {
        Watch.Registration registration = call(callee, "f").handle(text -> switch (text) {
            case "throw" -> throw new StackOverflowError("deep");
            case "null" -> null;
            case "large" -> "x".repeat(MemberCall.MAX_BYTES + 1);
            default -> text;
        });
        assertFails(ask("f", "throw"), MemberCall.HandlerException.class, "StackOverflowError: deep");
        assertFails(ask("f", "null"), MemberCall.HandlerException.class, "the result is null");
        assertFails(ask("f", "large"), MemberCall.HandlerException.class, "at most 1048576");
        assertFails(ask("f", "x".repeat(MemberCall.MAX_BYTES + 1)), InvalidRequestException.class, "at most 1048576");
        assertThat(ask("f", "x".repeat(MemberCall.MAX_BYTES)).join()).hasSize(MemberCall.MAX_BYTES);
        assertFails(
                caller.members()
                        .call("f", Codecs.utf8(), Codecs.int64())
                        .on(callee.members().local(), "x"),
                CodecException.class,
                "the result cannot be read");
        assertFails(
                call(caller, "f").on(new ClusterMember(callee.name(), "earlier", Map.of()), ""),
                UnavailableException.class,
                "has left");
        registration.close();
        assertFails(ask("f", ""), InvalidRequestException.class, "no handler");
        callee.members().call("f", Codecs.int64(), Codecs.int64()).handle(number -> number);
        assertFails(ask("f", "x"), InvalidRequestException.class, "the argument cannot be read");
    }

    @Test
    void aHangingHandlerTakesALimitedNumberOfCallsAndBlocksNoOtherHandler() {
        CompletableFuture<String> release = new CompletableFuture<>();
        AtomicInteger runs = new AtomicInteger();
        call(callee, "other").handle(text -> text);
        call(callee, "hang").handle(text -> {
            runs.incrementAndGet();
            return release.join();
        });
        assertFails(
                call(caller, "hang")
                        .withTimeout(Duration.ofSeconds(1))
                        .on(callee.members().local(), ""),
                OutcomeUnknownException.class,
                "may have run");
        var answers =
                IntStream.range(0, 32 + 4_096).mapToObj(i -> ask("hang", "")).toList();
        assertFails(
                CompletableFuture.anyOf(answers.toArray(CompletableFuture<?>[]::new)),
                OverloadedException.class,
                "too many calls");
        assertThat(ask("other", "a").join()).isEqualTo("a");
        await().until(() -> runs.get() == 32);
        release.complete("done");
        assertThat(answers)
                .filteredOn(answer -> catchThrowable(answer::join) != null)
                .hasSize(1);
        assertThat(runs).hasValue(32 + 4_096);
    }

    @Test
    void eventsCarryTheAttributesAndSurviveAFailingListener() {
        List<String> events = new CopyOnWriteArrayList<>();
        List<ClusterEvent> clusterEvents = new CopyOnWriteArrayList<>();
        var subscription = caller.cluster().subscribe(clusterEvents::add);
        var registration = caller.members().listen(event -> {
            events.add(event.kind() + " " + event.member().attributes().get("http") + " "
                    + event.members().size());
            if (event.kind() == Members.Event.Kind.UPDATED) {
                throw new IllegalStateException("expected");
            }
        });
        try (ElastickvNode client =
                cluster.clientBuilder("web").attribute("http", "80").start()) {
            client.awaitReady(PATIENCE);
            assertThat(client.members().list()).endsWith(client.members().local());
            client.members().setAttribute("http", "81").join();
            await().until(() ->
                    clusterEvents.contains(new ClusterEvent.AttributesChanged("web", Map.of("http", "81"))));
        }
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(events)
                        .containsExactly(
                                "JOINED null 1",
                                "JOINED null 2",
                                "JOINED null 3",
                                "JOINED 80 4",
                                "UPDATED 81 4",
                                "LEFT 81 3"));
        registration.close();
        subscription.close();
    }

    @Test
    void storagelessMembersCallEachOtherAndOutlastClearsAndImports(@TempDir Path directory) {
        Path backup = directory.resolve("backup");
        caller.backups().exportTo(backup, PATIENCE);
        ClusterMember first;
        try (ElastickvNode one = cluster.startClient("one");
                ElastickvNode two = cluster.startClient("two")) {
            one.awaitReady(PATIENCE);
            two.awaitReady(PATIENCE);
            call(one, "echo").handle(text -> text);
            first = one.members().local();
            assertThat(one.members().list()).hasSize(4);
            awaitMembers(4);
            caller.store().clear();
            caller.backups().importFrom(backup, ImportMode.INTO_EMPTY, PATIENCE);
            assertThat(two.members().list()).endsWith(first, two.members().local());
            assertThat(call(two, "echo").on(first, "a").join()).isEqualTo("a");
        }
        awaitMembers(3);
        assertFails(call(caller, "echo").on(first, ""), UnavailableException.class, "has left");
    }
}
