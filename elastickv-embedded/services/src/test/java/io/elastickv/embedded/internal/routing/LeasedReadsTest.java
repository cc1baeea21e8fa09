package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.map.MapFormat;
import io.elastickv.embedded.internal.map.MapServices;
import io.elastickv.embedded.internal.map.StoreMap;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LeasedReadsTest {
    /** The first two keys are in different slots of one shard, and the third key is in the other shard. */
    private static final List<Bytes> KEYS = List.of(Bytes.utf8("b"), Bytes.utf8("c"), Bytes.utf8("a"));

    private static final List<byte[]> ARRAYS =
            KEYS.stream().map(Bytes::toByteArray).toList();
    private static final Bytes KEY = KEYS.get(0);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration IDLE = Duration.ofHours(1);
    private static final Duration DUE = IDLE.dividedBy(2);

    private StoreFixture fixture;
    private KeyValueStore store;
    private LeasedReads leased;

    @BeforeEach
    void acquireLeases(@TempDir Path directory) {
        // A single voter needs no lease of another node.
        NodeLeases none = (NodeLeases) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {NodeLeases.class},
                (proxy, method, arguments) -> method.getReturnType() == List.class ? List.of() : null);
        fixture = new StoreFixture(directory);
        fixture.beforeStart = group -> group.useLeases(none);
        fixture.open().router.activated(ClusterVersion.CURRENT);
        store = fixture.store.blocking();
        leased = fixture.store.leasedReads();
        KEYS.forEach(key -> store.increment(key, 0));
        await().pollInterval(Duration.ofMillis(5)).until(() -> ARRAYS.stream().allMatch(leased::covers));
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void readsNeedNoEventLoopAndAreCounted() {
        CompletableFuture<Boolean> resumed =
                new CompletableFuture<Boolean>().completeOnTimeout(true, 30, TimeUnit.SECONDS);
        fixture.loop.execute(resumed::join);
        long before = fixture.router.metrics().operations();
        try {
            assertThat(store.get(KEY)).isPresent();
            assertThat(store.get(Bytes.utf8("missing"))).isEmpty();
            assertThat(store.getAll(KEYS).values()).hasSize(3);
            assertThat(store.partition(Bytes.utf8("{p}")).list(10)).isEmpty();
            assertThat(fixture.router.metrics().operations()).isEqualTo(before + 5);
            assertThat(fixture.router.admission().leaseReads()).isEqualTo(5);
            assertThat(leased.snapshot(ARRAYS, 3)).hasSize(3);
            assertThat(leased.snapshot(ARRAYS, 2)).isNull();
            assertThat(resumed).isNotDone();
        } finally {
            resumed.complete(true);
        }
    }

    @Test
    void anExpiredValueIsNotReturned() {
        store.expire(KEY, Duration.ofMillis(50));
        await().atMost(Duration.ofSeconds(5)).until(() -> store.get(KEY).isEmpty());
    }

    @Test
    void anInterruptEndsABlockingRead() {
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        fixture.loop.execute(resumed::join);
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> store.get(KEY)).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> fixture.store.awaitValue(KEY)).isInstanceOf(UnavailableException.class);
        } finally {
            Thread.interrupted();
            resumed.complete(true);
        }
    }

    @Test
    void aHeldRouterAndAClosedGateStopReads() {
        fixture.router.hold();
        assertThat(leased.get(ARRAYS.get(0))).isNull();
        fixture.router.release();
        assertThat(leased.get(ARRAYS.get(0))).isNotNull();
        fixture.router.gate().close();
        assertThat(leased.get(ARRAYS.get(0))).isNull();
    }

    @Test
    void aConcurrentReaderNeverSeesAPartOfATransaction() {
        CompletableFuture<Void> writer = CompletableFuture.runAsync(
                () -> {
                    for (int i = 1; i <= 300; i++) {
                        Bytes value = Bytes.utf8(Integer.toString(i));
                        store.transact(tx -> {
                            KEYS.forEach(key -> tx.put(key, value));
                            return true;
                        });
                    }
                },
                task -> new Thread(task).start());
        long newest = 0;
        while (!writer.isDone()) {
            for (byte[] key : ARRAYS) {
                QueryResult.Value found = leased.get(key);
                if (found != null) {
                    assertThat(numberOf(found.value())).isGreaterThanOrEqualTo(newest);
                    newest = numberOf(found.value());
                }
            }
            List<StoredValue> snapshot = leased.snapshot(ARRAYS, 100);
            if (snapshot != null) {
                assertThat(snapshot.stream().map(LeasedReadsTest::numberOf).distinct())
                        .hasSize(1);
            }
        }
        writer.join();
        await().until(() -> leased.snapshot(ARRAYS, 100) != null);
    }

    @Test
    void aFloodOfReadsDoesNotCostAnotherEntryItsTimeToIdle() {
        DistributedMap<Long, Long> map = mapWithTimeToIdle();
        fill(map, 0, 8_000, DUE);
        fill(map, 8_000, 42_000, IDLE.multipliedBy(2));
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        fixture.store.callback(resumed::join);
        try {
            for (int round = 0; round < 8; round++) {
                LongStream.range(1, 8_000).forEach(map::get);
            }
            LongStream.range(8_000, 42_000).forEach(map::get);
            map.get(0L);
        } finally {
            resumed.complete(true);
        }

        awaitExtended(map, 1);
    }

    @Test
    @Tag("extended")
    void aBurstOfReadsExtendsEveryEntry() {
        DistributedMap<Long, Long> map = mapWithTimeToIdle();
        fill(map, 0, 34_000, DUE);

        map.async().getAll(LongStream.range(0, 34_000).boxed().toList()).join();

        awaitExtended(map, 34_000);
    }

    private DistributedMap<Long, Long> mapWithTimeToIdle() {
        var bounds = new SizeBounds("n1", fixture.store, null);
        var policies = fixture.policies(bounds, Map.of("m", MapPolicy.none().withTimeToIdle(IDLE)));
        var services =
                new MapServices(null, null, null, null, bounds, policies, null, Runnable::run, Runnable::run, null);
        var map = new StoreMap<>(fixture.store, services, new MapFormat<>("m", Codecs.int64(), Codecs.int64()));
        assertThat(map.policy().timeToIdle()).contains(IDLE);
        return map;
    }

    private void fill(DistributedMap<Long, Long> map, long from, long to, Duration life) {

        PutOptions options = PutOptions.defaults().expireAfter(life);
        for (long first = from; first < to; first += 500) {
            Futures.all(LongStream.range(first, first + 500)
                            .mapToObj(key -> store.async()
                                    .put(map.storeKey(key), Codecs.int64().encode(key), options)))
                    .join();
        }
    }

    private void awaitExtended(DistributedMap<Long, Long> map, long keys) {
        await().atMost(PATIENCE)
                .until(() -> LongStream.range(0, keys)
                        .mapToObj(key -> store.metadata(map.storeKey(key))
                                .flatMap(KeyInfo::timeToLive)
                                .orElseThrow())
                        .allMatch(left -> left.compareTo(DUE) > 0));
    }

    private static long numberOf(StoredValue stored) {
        return Long.parseLong(UnsafeBytes.wrap(stored.value()).toUtf8());
    }
}
