package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedCounter;
import io.elastickv.api.Expiry;
import io.elastickv.api.IdGenerator;
import io.elastickv.api.ImportMode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CountersIT extends ServicesFixture {
    @Test
    void aMissingCounterIsZero() {
        DistributedCounter counter = client.counter("missing");
        assertThat(counter.get()).isZero();
        assertThat(counter.compareAndSet(1, 2)).isFalse();
        assertThat(node.store().get(counter.storeKey())).isEmpty();
        assertThat(counter.compareAndSet(0, 5)).isTrue();
        assertThat(counter.compareAndSet(0, 6)).isFalse();
        assertThat(counter.getAndSet(0)).isEqualTo(5);
        assertThat(counter.compareAndSet(0, 7)).isTrue();
        assertThat(counter.getAndDecrement()).isEqualTo(7);
        assertThat(counter.decrementAndGet()).isEqualTo(5);
        assertThat(client.counter("other").getAndSet(1)).isZero();
    }

    @Test
    void aCounterIsAnOrdinaryKeyThatKeepsItsExpiryAndDoesNotOverflow() {
        DistributedCounter counter = node.counter("plain");
        node.store()
                .execute(Batch.builder()
                        .increment(b("counter:plain"), 3)
                        .expire(counter.storeKey(), Duration.ofDays(1))
                        .build());
        assertThat(counter.compareAndSet(3, 4)).isTrue();
        counter.set(Long.MAX_VALUE);
        assertThatThrownBy(counter::incrementAndGet)
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContainingAll("counter:plain", "overflow");
        assertThat(counter.get()).isEqualTo(Long.MAX_VALUE);
        assertThat(node.store().get(counter.storeKey()).orElseThrow().expiresAt())
                .isPresent();
    }

    @Test
    void concurrentIncrementsCountOnce() {
        Set<Long> seen = ConcurrentHashMap.newKeySet();
        onAllNodes(25, through -> seen.add(through.counter("busy").getAndIncrement()));
        assertThat(seen).hasSize(100).contains(0L, 99L);
    }

    @Test
    void aBurstOfIncrementsSharesWritesAndKeepsTheExpiryOfTheNewKey() {
        Bytes key = b("{burst}hits");
        long versionBefore = client.store().put(b("{burst}before"), key);
        List<CompletableFuture<Long>> results = IntStream.range(0, 400)
                .mapToObj(i -> client.asyncStore().increment(key, 1, Expiry.after(Duration.ofDays(1))))
                .toList();

        assertThat(results.stream().map(CompletableFuture::join))
                .doesNotHaveDuplicates()
                .allMatch(value -> value >= 1 && value <= 400);
        VersionedValue stored = node.store().get(key).orElseThrow();
        assertThat(stored.version() - versionBefore).isLessThan(400);
        assertThat(stored.expiresAt()).isPresent();
    }

    @Test
    void idsAreUniqueUnderContentionWhileTheStoreIsCleared() {
        Set<Long> ids = ConcurrentHashMap.newKeySet();
        Callable<Boolean> work = () -> {
            onAllNodes(20_000, through -> {
                long id = through.idGenerator("busy").nextId();
                if (ids.add(id) && id % 7_001 == 0) {
                    through.store().clear();
                }
            });
            return true;
        };
        CompletableFuture.allOf(inThread(work), inThread(work)).join();
        assertThat(ids.size()).isEqualTo(160_000);
        assertThat(Collections.max(ids)).isLessThan(1L << 53);
        assertThat(ids.stream().map(id -> id / 1_000).distinct().count())
                .as("blocks")
                .isEqualTo(160);
    }

    @Test
    @Tag("extended")
    void aRestoreDoesNotRepeatTheIdsIssuedAfterTheBackup(@TempDir Path directory) {
        node.idGenerator("restored").nextId();
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);
        // Other nodes have reserved IDs ahead of the clock.
        long later = node.store().increment(counterOf("restored"), 1L << 40);
        node.backups().importFrom(directory.resolve("backup"), ImportMode.OVER_EXISTING, PATIENCE);
        assertThat(cluster.node(1).idGenerator("restored").nextId()).isGreaterThanOrEqualTo(later);
    }

    @Test
    void idsContinueFromACounterThatIsAheadOfTheClock() {
        node.store().increment(counterOf("ahead"), 1L << 52);
        assertThat(node.idGenerator("ahead").nextId()).isEqualTo(1L << 52);
        assertThat(client.idGenerator("ahead").nextId()).isEqualTo((1L << 52) + 1_000);
    }

    @Test
    @Tag("extended")
    void aNodeDropsTheBlockOfTheLeastRecentlyUsedName() {
        long first = node.idGenerator("dropped").nextId();
        IntStream.range(0, 64)
                .mapToObj(thread -> inThread(() -> IntStream.range(0, 64)
                        .mapToLong(i -> node.idGenerator(thread + "-" + i).nextId())
                        .max()))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(node.idGenerator("dropped").nextId()).isGreaterThan(first + 999);
    }

    @Test
    @Tag("extended")
    void anIsolatedNodeUsesUpItsBlockAndThenFailsAllCallersTogether() {
        IdGenerator generator = node.idGenerator("outage");
        long first = generator.nextId();
        cluster.isolate(0);
        try {
            for (int i = 1; i < 1_000; i++) {
                assertThat(generator.nextId()).isEqualTo(first + i);
            }
            // Callers that waited for each other's timeouts would exceed the timeout of the test.
            for (var call : IntStream.range(0, 50)
                    .mapToObj(i -> inThread(generator::nextId))
                    .toList()) {
                assertThatThrownBy(call::get).hasCauseInstanceOf(UnavailableException.class);
            }
        } finally {
            cluster.heal();
        }
        cluster.awaitReady();
        assertThat(generator.nextId()).isGreaterThan(first + 999);
    }

    private static Bytes counterOf(String name) {
        return HiddenKeys.of(HiddenKeys.ID_COUNTER, KeySlot.of(b(name)), b(name).toByteArray());
    }

    @Test
    void theAsynchronousViewChangesTheSameCounter() {
        DistributedCounter.Async counter = client.counter("async").async();
        assertThat(counter.get().join()).isZero();
        assertThat(counter.compareAndSet(0, 5).join()).isTrue();
        assertThat(counter.compareAndSet(0, 6).join()).isFalse();
        assertThat(counter.getAndIncrement().join()).isEqualTo(5);
        assertThat(counter.getAndSet(Long.MAX_VALUE).join()).isEqualTo(6);
        assertThatThrownBy(counter.incrementAndGet()::join)
                .hasCauseInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("counter:async is unchanged");
        counter.set(3).join();
        assertThat(node.counter("async").get()).isEqualTo(3);
    }
}
