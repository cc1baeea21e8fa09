package io.elastickv.embedded.internal.storage.memory;

import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.shard.ShardFixture;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class MapOrdersTest {

    private static final String MAP = "ekv:map:m:";
    private static final KeyInterval ALL = KeyInterval.withPrefix(b(MAP));

    private ShardFixture shard = new ShardFixture(StorageKind.HEAP);
    private final NavigableSet<String> model = new TreeSet<>();

    @AfterEach
    void close() {
        shard.close();
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void pagesAgreeWithAModelWhileIndexesAreBuiltAndDropped(StorageKind engine) {
        shard.close();
        shard = new ShardFixture(engine);
        Random random = new Random(1);
        int indexed = 0;
        for (int round = 0; round < 200; round++) {
            for (int i = 0; i < 100; i++) {
                change(random);
                store().maintain();
            }
            if (round % 50 == 49) {
                KeyInterval partition = KeyInterval.withPrefix(b(MAP + "{p}"));
                shard.apply(new RangeCommand.Delete(KeySlot.of(b("p")), KeyRanges.bounds(partition)));
                model.removeIf(key -> key.contains("{p}"));
            } else if (round == 120) {
                shard.apply(new Command.Clear());
                model.clear();
            }
            store().reviewIndexes(round % 30 == 0 ? 1 : 0);
            indexed += isIndexed() ? 1 : 0;
            checkPages(random, round);
        }
        assertThat(indexed).as("the rounds with an index").isBetween(40, 190);
    }

    @Test
    void anIndexThatIsBuiltDuringWritesHasExactlyTheKeysOfTheMap() {
        Random random = new Random(2);
        fill(500);
        for (int round = 0; round < 20; round++) {
            store().reviewIndexes(1);
            AtomicBoolean built = new AtomicBoolean();
            CompletableFuture<Void> building = CompletableFuture.runAsync(() -> built.set(index(0)));
            while (!building.isDone()) {
                change(random);
            }
            building.join();
            assertThat(built).isTrue();
            assertThat(store().orderedKeys(ALL, false, 10_000))
                    .map(key -> new String(key, UTF_8))
                    .isEqualTo(List.copyOf(model));
        }
    }

    @Test
    void aKeyThatOneBatchRemovesAndWritesIsNeverMissing() {
        fill(100);
        assertThat(index(0)).isTrue();
        byte[] key = b(model.first());
        int slot = KeySlot.of(key);
        store().beginWrite(slot);
        store().remove(slot, key);
        List<byte[]> during = store().orderedKeys(ALL, false, 1);
        store().put(slot, key, key, 1, 0);
        store().endWrite(slot);

        assertThat(during).containsExactly(key);
        assertThat(store().orderedKeys(ALL, false, 1)).containsExactly(key);
    }

    @Test
    void aPageOfAnIndexedMapReadsOnlyTheSlotsOfItsKeys() throws Exception {
        fill(100);
        assertThat(index(0)).isTrue();
        var firstKey = new RangeQuery.MapPage(0, KeySlot.COUNT - 1, KeyRanges.bounds(ALL), false, 1, 1 << 20, true);
        int otherSlot = KeySlot.of(b(model.last()));

        store().beginWrite(otherSlot); // A search of all slots would wait for the end of this batch.
        try {
            RangePage page = (RangePage)
                    CompletableFuture.supplyAsync(() -> shard.query(firstKey)).get(10, TimeUnit.SECONDS);

            assertThat(page.items()).map(RangePage.Item::key).containsExactly(b(model.first()));
        } finally {
            store().endWrite(otherSlot);
        }
    }

    @Test
    void anIndexNeedsSpareMemoryAndReaders() {
        fill(100);
        assertThat(index(MapOrders.BUILD_BELOW)).isFalse();
        assertThat(index(0)).isTrue();
        assertThat(index(ShardStore.DROP_INDEXES_ABOVE)).isTrue();
        assertThat(index(ShardStore.DROP_INDEXES_ABOVE + 0.01)).isFalse();
        assertThat(index(0)).isTrue();
        for (int i = 0; i <= MapOrders.UNUSED_REVIEWS; i++) {
            store().reviewIndexes(0);
        }
        assertThat(isIndexed()).isFalse();
    }

    @Test
    void afterASplitTheIndexHasOnlyTheRemainingSlots() {
        fill(500);
        assertThat(index(0)).isTrue();
        try (ShardStore upper = store().split(8192)) {
            assertThat(index(0)).isTrue();
            assertThat(store().orderedKeys(ALL, false, 1_000))
                    .hasSize(500 - (int) upper.size())
                    .allMatch(key -> KeySlot.of(key) < 8192);
        }
    }

    private void checkPages(Random random, int round) {
        boolean reverse = random.nextBoolean();
        int first = random.nextInt(4_000);
        int last = KeySlot.COUNT - 1 - random.nextInt(2) * random.nextInt(4_000);
        List<String> found = new ArrayList<>();
        KeyInterval rest = ALL;
        while (rest != null) {
            RangePage page = (RangePage) shard.query(new RangeQuery.MapPage(
                    first, last, KeyRanges.bounds(rest), reverse, 1 + random.nextInt(200), 1 << 20, true));
            page.items().forEach(item -> found.add(new String(item.key(), UTF_8)));
            rest = page.resumeKey() == null ? null : rest.beyond(page.resumeKey(), reverse);
        }
        assertThat(found)
                .as("round %d", round)
                .isEqualTo((reverse ? model.descendingSet() : model)
                        .stream()
                                .filter(key -> KeySlot.of(b(key)) >= first && KeySlot.of(b(key)) <= last)
                                .toList());
    }

    private void change(Random random) {
        String key = MAP + (random.nextBoolean() ? "{p}" : "") + random.nextInt(500);
        if (model.add(key)) {
            shard.put(key, "v");
        } else {
            model.remove(key);
            shard.apply(new Command.DeleteAll(List.of(b(key))));
        }
    }

    private void fill(int count) {
        for (int i = 0; i < count; i++) {
            model.add(MAP + i);
            shard.put(MAP + i, "v");
        }
    }

    /** Reads the map twice, finishes the background work, and returns whether the map then has an index. */
    private boolean index(double memoryUse) {
        isIndexed();
        isIndexed();
        store().reviewIndexes(memoryUse);
        while (store().needsMaintenance()) {
            store().maintain();
        }
        return isIndexed();
    }

    private boolean isIndexed() {
        return store().orderedKeys(ALL, false, 1) != null;
    }

    private ShardStore store() {
        return shard.machine.store();
    }
}
