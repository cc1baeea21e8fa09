package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.call.ScanCalls;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shard.EvictionSample;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which keys the shards offer for eviction. The keys "a" and "b" are in different shards. */
final class EvictionMarksTest {
    private static final Bytes A = Bytes.utf8("a");
    private static final Bytes B = Bytes.utf8("b");
    private static final Bytes VALUE = Bytes.utf8("1");

    private StoreFixture node;
    private KeyValueStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        node.router.activated(ClusterVersion.FOURTH);
        store = node.store.blocking();
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void everyOtherWriteOfAKeyRemovesItsMark() {
        List<Consumer<Bytes>> writes = List.of(
                key -> store.put(key, VALUE),
                key -> store.putAll(Map.of(key, VALUE)),
                key -> store.increment(key, 0),
                key -> store.transact(tx -> put(tx, key, false)),
                store::delete);
        for (Consumer<Bytes> write : writes) {
            store.transact(tx -> put(tx, A, true) && put(tx, B, true));
            store.expire(A, Duration.ofHours(1));
            assertThat(sample(10)).containsExactlyInAnyOrder(A, B);

            write.accept(B);
            assertThat(sample(10)).containsExactly(A);
        }

        node.store.future(ScanCalls.clear(HiddenKeys.VISIBLE)).join();
        assertThat(sample(10)).isEmpty();
    }

    @Test
    void aRangeDeleteRemovesTheMarksOfItsKeys() {
        List<Bytes> keys =
                IntStream.range(100, 400).mapToObj(i -> Bytes.utf8("{tag}" + i)).toList();
        store.transact(tx -> keys.stream().allMatch(key -> put(tx, key, true)));
        KeyRange<Bytes, VersionedValue> partition = store.partition(Bytes.utf8("{tag}"));

        assertThat(partition.from(keys.get(1)).to(keys.get(298)).delete()).isEqualTo(298);
        assertThat(sample(20)).containsExactlyInAnyOrder(keys.get(0), keys.get(299));

        partition.delete();
        assertThat(sample(20)).isEmpty();
    }

    @Test
    void theLastOfTheCallsThatShareACommitDecides() {
        for (int last = 20; last <= 21; last++) {
            IntStream.rangeClosed(0, last)
                    .mapToObj(i -> store.async().transact(List.of(A), tx -> put(tx, A, i % 2 == 0)))
                    .toList()
                    .forEach(CompletableFuture::join);

            assertThat(sample(10)).hasSize(last % 2 == 0 ? 1 : 0);
        }
    }

    @Test
    void aPutWhoseConditionFailsLeavesNoMark() {
        store.put(A, VALUE);
        store.execute(Batch.builder()
                .put(A, VALUE, PutOptions.defaults().when(Condition.absent()))
                .put(UnsafeBytes.wrap(EvictionMarks.markOf(A.toByteArray())), Bytes.empty())
                .build());

        assertThat(sample(10)).isEmpty();
    }

    @Test
    void aCrowdedSlotContributesItsShareOfTheSample() {
        store.transact(tx -> IntStream.range(0, 600).allMatch(i -> put(tx, Bytes.utf8("{tag}" + i), true)));
        store.transact(tx -> IntStream.range(0, 200).allMatch(i -> put(tx, Bytes.utf8("key" + i), true)));
        store.transact(tx -> IntStream.range(0, 900).allMatch(i -> put(tx, Bytes.utf8("{tag}java" + i), false)));

        List<String> sample = sample(80).stream().map(Bytes::toUtf8).toList();
        assertThat(sample).doesNotHaveDuplicates().hasSizeBetween(72, 88).noneMatch(key -> key.contains("java"));
        assertThat(sample).filteredOn(key -> key.startsWith("{tag}")).hasSizeBetween(60, 68);
    }

    private static boolean put(Transaction tx, Bytes key, boolean marked) {
        if (marked) {
            EvictionMarks.markWrites(tx, 0);
        }
        tx.put(key, VALUE);
        return true;
    }

    private List<Bytes> sample(int size) {
        List<ShardStateMachine> replicas =
                List.of(node.store.shards().localReplica(0), node.store.shards().localReplica(KeySlot.COUNT - 1));
        return EvictionSample.take(replicas, size, false, new SplittableRandom(1)).stream()
                .map(candidate -> UnsafeBytes.wrap(candidate.key()))
                .toList();
    }
}
