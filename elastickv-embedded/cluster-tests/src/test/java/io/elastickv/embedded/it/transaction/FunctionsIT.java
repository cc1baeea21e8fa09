package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Functions;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("once")
final class FunctionsIT extends ServicesFixture {

    @Test
    void computationsAndFunctionsOnOneKeyEachCountOnce() {
        Functions.KeyFunction add = (entry, argument) -> {
            entry.set(b("" + (Long.parseLong(entry.value().orElse(b("0")).toUtf8()) + 1)));
            return entry.value().orElseThrow();
        };
        cluster.running().forEach(member -> member.functions().register("add", add));
        Set<Long> seen = ConcurrentHashMap.newKeySet();
        onAllNodes(40, through -> {
            DistributedMap<String, Long> map = numbers(through, "count");
            seen.add(map.merge("k", 1L, Long::sum).orElseThrow());
            seen.add(Long.valueOf(through.functions()
                    .call("add", map.storeKey("k"), Bytes.empty())
                    .toUtf8()));
        });
        assertThat(seen).hasSize(320);
        assertThat(numbers(node, "count").get("k")).contains(320L);
    }

    @Test
    void aFunctionRunsAtTheLeaderAndChangesNothingIfItThrows() {
        cluster.running()
                .forEach(member -> member.functions().register("where", (entry, argument) -> b(member.name())));
        node.functions().register("fail", (entry, argument) -> {
            entry.set(argument);
            throw new IllegalStateException("no");
        });
        await().atMost(PATIENCE)
                .until(() -> !client.cluster().shards().isEmpty()
                        && client.cluster().explain(b("f")).leader().equals(cluster.leaderOf(cluster.shardOf(b("f")))));
        String leaderBefore = LocalCluster.nameOf(cluster.awaitLeaderOf(b("f")));
        assertThat(client.functions().call("where", b("f"), b("")).toUtf8())
                .isIn(leaderBefore, LocalCluster.nameOf(cluster.awaitLeaderOf(b("f"))));
        assertThatThrownBy(() -> node.functions().call("fail", b("f"), b("x")))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("has thrown");
        assertThatThrownBy(() -> client.functions().call("none", b("f"), b("x")))
                .hasMessageContaining("no function none is registered");
        assertThat(node.store().get(b("f"))).isEmpty();
    }

    @Test
    void functionsAndLatchesWorkOnTheOnlyThreadForCallbacks() {
        ExecutorService single = Executors.newSingleThreadExecutor();
        try (ElastickvNode caller =
                cluster.clientBuilder("single").callbackExecutor(single).start()) {
            caller.functions().register("echo", (entry, argument) -> argument);
            assertThat(single.submit(() -> caller.functions().call("echo", b("k"), b("x"))))
                    .succeedsWithin(PATIENCE)
                    .isEqualTo(b("x"));
            Future<Boolean> opened = single.submit(
                    () -> caller.coordination().latch("single", 100).await(PATIENCE));
            onAllNodes(
                    25, through -> through.coordination().latch("single", 100).countDown());
            assertThat(opened).succeedsWithin(PATIENCE).isEqualTo(true);
        } finally {
            single.shutdownNow();
        }
    }

    @Test
    void computeRunsOnTheCallersThreadAndKeepsTheExpiry() {
        DistributedMap<String, Long> map = numbers(client, "expiring");
        map.withExpiry(Expiry.after(Duration.ofHours(1))).put("k", 1L);
        Thread caller = Thread.currentThread();
        assertThat(map.compute("k", (key, old) -> Thread.currentThread() == caller ? 2L : null))
                .contains(2L);
        assertThat(map.getVersioned("k").orElseThrow().expiresAt()).isPresent();
        assertThat(map.computeIfAbsent("k", key -> 3L)).isEqualTo(2);
        map.expire("k", Expiry.after(Duration.ofMillis(1)));
        await().until(() -> map.size() == 0);
    }

    @Test
    void thousandsOfMergesOnOneKeyAllGetThroughAndAWatchSeesEach() {
        List<Long> seen = new CopyOnWriteArrayList<>();
        try (Watch.Registration ignored = numbers(node, "hot").watch().listen(change -> seen.add(change.value()))) {
            onAllNodes(
                    1,
                    through -> IntStream.range(0, 1_000)
                            .mapToObj(i -> numbers(through, "hot").async().merge("k", 1L, Long::sum))
                            .toList()
                            .forEach(CompletableFuture::join));
            await().atMost(PATIENCE).until(() -> seen.size() >= 4_000);
        }
        assertThat(seen).isEqualTo(LongStream.rangeClosed(1, 4_000).boxed().toList());
    }

    @Test
    void aFunctionThatWaitsItsTurnRunsOnItsCallersThreadAndAnInterruptedOneHoldsUpNobody() {
        DistributedMap<String, Long> map = numbers(client, "turns");
        List<Thread> runs = new ArrayList<>();
        assertThat(map.compute("k", (key, old) -> {
                    runs.add(Thread.currentThread());
                    if (old == null) {
                        map.merge(key, 5L, Long::sum);
                    }
                    return old == null ? 0 : old + 1;
                }))
                .contains(6L);
        assertThat(runs).containsExactly(Thread.currentThread(), Thread.currentThread());

        runs.clear();
        assertThatThrownBy(() -> map.compute("k", (key, old) -> {
                    map.put(key, 10L);
                    runs.add(Thread.currentThread());
                    if (runs.size() == 2) {
                        Thread.currentThread().interrupt();
                    }
                    return -1L;
                }))
                .isInstanceOf(OutcomeUnknownException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(map.withTimeout(Duration.ofSeconds(5)).merge("k", 1L, Long::sum))
                .contains(11L);
    }

    @Test
    void moreSlowCallsThanThereIsTimeForEndInTimeAndManyTakeEffect() {
        try (ElastickvNode caller = cluster.clientBuilder("hasty")
                .requestTimeout(Duration.ofSeconds(3))
                .start()) {
            caller.functions().register("slow", (entry, argument) -> {
                LockSupport.parkNanos(20_000_000);
                entry.set(b(entry.value().orElse(b("")).toUtf8() + "x"));
                return argument;
            });
            // The first write to a shard also opens a client session. The time for opening the session must not count
            // against the short timeout.
            caller.store().withTimeout(PATIENCE).delete(b("slow"));
            long beganNanos = System.nanoTime();
            List<CompletableFuture<Class<?>>> calls = IntStream.range(0, 300)
                    .mapToObj(i -> caller.functions()
                            .callAsync("slow", b("slow"), b(""))
                            .<Class<?>>handle((answer, failure) -> failure == null
                                    ? Bytes.class
                                    : failure.getCause().getClass()))
                    .toList();
            // The timeout of the last call begins only now.
            long availableMillis = 3_000 + (System.nanoTime() - beganNanos) / 1_000_000;
            List<Class<?>> outcomes =
                    calls.stream().<Class<?>>map(CompletableFuture::join).toList();
            int done = Collections.frequency(outcomes, Bytes.class);
            int unknown = Collections.frequency(outcomes, OutcomeUnknownException.class);
            assertThat(done).isBetween(10, (int) (availableMillis / 20));
            assertThat(unknown).isLessThan(3);
            assertThat(node.store().get(b("slow")).orElseThrow().value().length())
                    .isBetween(done, done + unknown);
        }
    }
}
