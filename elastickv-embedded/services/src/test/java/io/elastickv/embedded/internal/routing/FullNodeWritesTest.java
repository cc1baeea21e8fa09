package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.map.MapFormat;
import io.elastickv.embedded.internal.map.MapServices;
import io.elastickv.embedded.internal.map.StoreMap;
import io.elastickv.embedded.internal.shared.FullNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which writes reach the shards of a full node. The keys with the tags {a} and {b} are in different shards. */
final class FullNodeWritesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes LARGE = Bytes.utf8("{a}large");
    private static final Bytes SMALL = Bytes.utf8("{a}small");
    private static final Bytes NEW = Bytes.utf8("{a}new");
    private static final Bytes NEW_ELSEWHERE = Bytes.utf8("{b}new");

    private StoreFixture node;
    private KeyValueStore store;
    private FullNodes fullNodes;

    @BeforeEach
    void fill(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        node.router.activated(ClusterVersion.THIRD);
        store = node.store.blocking();
        store.put(LARGE, value(1000));
        store.put(SMALL, Bytes.utf8("99"));
        fullNodes = node.router.fullNodes();
        fullNodes.set("n1", true);
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void aValueIsReplacedByAValueThatIsNotLonger() {
        store.put(LARGE, value(1000));
        long version = store.put(LARGE, value(999));
        assertThat(store.compareAndSet(LARGE, version, value(999)).applied()).isTrue();
        assertThat(store.putIfAbsent(LARGE, value(1))).isFalse();

        assertRefused(() -> store.put(LARGE, value(1000)));
        assertRefused(() -> store.put(NEW, Bytes.empty()));
        assertThat(length(LARGE)).isEqualTo(999);
    }

    @Test
    void onlyExistingCountersCount() {
        assertThat(store.increment(SMALL, 1)).isEqualTo(100);
        assertRefused(() -> store.increment(NEW, 1));
    }

    @Test
    void oneKeyOfABatchGrowsByWhatAnotherKeyShrinks() {
        assertRefused(() -> store.putAll(Map.of(LARGE, value(900), SMALL, value(103))));
        store.putAll(Map.of(LARGE, value(900), SMALL, value(102)));
        assertThat(length(SMALL)).isEqualTo(102);

        Batch.Builder move = Batch.builder().delete(LARGE).put(NEW, value(900));
        BatchResult result = store.execute(move.build());
        assertThat(result.applied()).isTrue();
        assertThat(result.results()).hasSize(2);
        assertThat(length(NEW)).isEqualTo(900);
    }

    @Test
    void aBatchStillReportsItsOwnRequirements() {
        Batch batch = Batch.builder()
                .require(SMALL, Condition.absent())
                .delete(LARGE)
                .put(NEW, value(1))
                .build();

        assertThat(store.execute(batch).applied()).isFalse();
        assertThat(store.get(NEW)).isEmpty();
    }

    @Test
    void concurrentBatchesSpendADeletedKeyOnlyOnce() {
        assertOnlyOneSucceeds(i -> store.async()
                .execute(Batch.builder()
                        .delete(LARGE)
                        .put(Bytes.utf8("{a}" + i), value(900))
                        .build()));
    }

    @Test
    void concurrentTransactionsSpendADeletedKeyOnlyOnce() {
        assertOnlyOneSucceeds(i -> store.async().transact(tx -> {
            tx.delete(LARGE);
            tx.put(Bytes.utf8("{b}" + i), value(900));
            return true;
        }));
    }

    private void assertOnlyOneSucceeds(IntFunction<CompletableFuture<?>> change) {
        List<CompletableFuture<?>> changes =
                IntStream.range(0, 20).mapToObj(change).toList();

        await().atMost(PATIENCE).until(() -> changes.stream().allMatch(CompletableFuture::isDone));
        assertThat(changes).filteredOn(done -> !done.isCompletedExceptionally()).hasSize(1);
        assertThat(store.size()).isEqualTo(2);
    }

    @Test
    void aTransactionMovesDataBetweenShardsWithoutReadingIt() {
        assertRefused(() -> move(2000));
        move(900);

        assertThat(store.get(LARGE)).isEmpty();
        assertThat(length(NEW_ELSEWHERE)).isEqualTo(900);
    }

    @Test
    void aGrowingCallDoesNotFailTheCallsThatShareItsCommit() {
        List<CompletableFuture<?>> growing = new ArrayList<>();
        List<CompletableFuture<?>> neutral = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            growing.add(putAsync(5000));
            neutral.add(putAsync(1000));
        }

        neutral.forEach(call -> assertThat(call).succeedsWithin(PATIENCE));
        await().atMost(PATIENCE).until(() -> growing.stream().allMatch(CompletableFuture::isDone));
        assertThat(length(LARGE)).isEqualTo(1000);
    }

    private CompletableFuture<?> putAsync(int length) {
        return store.async().transact(List.of(LARGE), tx -> {
            tx.put(LARGE, value(length));
            return true;
        });
    }

    @Test
    void dataMovesToAFullFollowerOnlyWhileItsReserveHasRoom() {
        fullNodes.set("n1", false);
        store.put(LARGE, value(2 << 20));
        node.router.openTable().ofSlot(KeySlot.of(NEW_ELSEWHERE)).learnReplicas(100, List.of("n1", "n2"));
        fullNodes.set("n2", true);
        reportLimit(16 << 20);

        assertRefused(() -> move((1 << 20) + 1));
        move(900 << 10);
        assertThat(length(NEW_ELSEWHERE)).isEqualTo(900 << 10);
    }

    @Test
    void onlyATransactionThatAsksForTheReserveAddsData() {
        reportLimit(16 << 20);

        assertRefused(() -> transact(tx -> tx.put(NEW, value(1))));
        assertRefused(() -> addFromReserve(1 << 20));
        addFromReserve(1000);
        assertThat(length(NEW)).isEqualTo(1000);
    }

    @Test
    void aReadExtendsAnEntryWithBothTimesFromTheReserve() {
        MapPolicy policy = MapPolicy.none().withTimeToIdle(Duration.ofHours(8)).withTimeToLive(Duration.ofDays(1));
        var services = new MapServices(
                null,
                null,
                null,
                null,
                null,
                node.policies(null, Map.of("m", policy)),
                null,
                Runnable::run,
                Runnable::run,
                null);
        var map = new StoreMap<>(node.store, services, new MapFormat<>("m", Codecs.utf8(), Codecs.bytes()));
        Bytes at = map.storeKey("k");
        fullNodes.set("n1", false);
        long version = store.put(at, value(1));
        store.expire(at, Duration.ofHours(1));
        fullNodes.set("n1", true);
        reportLimit(16 << 20);

        map.get("k");

        await().atMost(PATIENCE)
                .until(() -> store.metadata(at)
                                .orElseThrow()
                                .timeToLive()
                                .orElseThrow()
                                .toHours()
                        > 8);
        assertThat(store.metadata(at).orElseThrow().version()).isEqualTo(version);
    }

    private void addFromReserve(int length) {
        transact(tx -> {
            FullNode.allowReserve(tx);
            tx.put(NEW, value(length));
        });
    }

    /** Makes each node report that it has just reached the given limit. */
    private void reportLimit(long bytes) {
        fullNodes.askForMemoryWith(name -> CompletableFuture.completedFuture(
                Optional.of(new MemoryInfo(name, false, bytes, bytes, OptionalLong.of(bytes), true))));
    }

    @Test
    void aWriteWaitsForAsLongAsRoomIsExpected() {
        AtomicBoolean expected = new AtomicBoolean(true);
        AtomicInteger checks = new AtomicInteger();
        fullNodes.waitWhile(() -> checks.incrementAndGet() > 0 && expected.get());

        CompletableFuture<?> first = store.async().put(NEW, value(1));
        await().until(() -> checks.get() > 2);
        assertThat(first).isNotDone();
        fullNodes.set("n1", false);
        assertThat(first).succeedsWithin(PATIENCE);

        fullNodes.set("n1", true);
        CompletableFuture<?> second = store.async().put(NEW_ELSEWHERE, value(1));
        expected.set(false);
        assertThat(second).failsWithin(PATIENCE).withThrowableThat().withMessageContaining("is full");
    }

    private void move(int length) {
        transact(tx -> {
            tx.delete(LARGE);
            tx.put(NEW_ELSEWHERE, value(length));
        });
    }

    private void transact(Consumer<Transaction> body) {
        store.transact(tx -> {
            body.accept(tx);
            return true;
        });
    }

    private int length(Bytes key) {
        return store.metadata(key).orElseThrow().valueLength();
    }

    private static Bytes value(int length) {
        return Bytes.copyOf(new byte[length]);
    }

    private static void assertRefused(ThrowingCallable write) {
        assertThatThrownBy(write).matches(FullNode::isRefusal);
    }
}
