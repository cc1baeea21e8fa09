package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.AwaitedReads;
import io.elastickv.embedded.internal.storage.CachedReads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Counts ranges of a large slot. Under {@link CachedReads}, a count fails if it reads more than one segment in a row.
 */
@Tag("slow")
class SegmentsTest {
    private static final int KEYS = 20_000;

    private final NavigableSet<Integer> model = new TreeSet<>();
    private DiskFixture disk;
    private RocksStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        disk = new DiskFixture(directory, 64 << 20);
        store = disk.newStore();
    }

    @AfterEach
    void close() {
        store.close();
        disk.close();
    }

    @Test
    void aCountReadsOnlyTheEndsOfItsRangeEvenAfterARestart() throws IOException {
        put(0, KEYS);
        awaitDivided();
        assertThat(CachedReads.call(() -> count(100, KEYS - 100))).isEqualTo(KEYS - 200);

        store = disk.restart(store);
        count(100, KEYS - 100); // Loads the blocks.
        assertThat(CachedReads.call(() -> count(100, KEYS - 100))).isEqualTo(KEYS - 200);
    }

    @Test
    void aRangeDeletionReadsOnlyTheEndsOfItsRange() {
        put(0, KEYS);
        awaitDivided();
        CachedReads.call(() -> removeRange(100, KEYS - 100));
        assertThat(List.of(store.size(), store.dataBytes(), count(0, KEYS)))
                .containsExactly(200L, 200L * (key(0).length + 1), 200L);
        assertThat(store.countMap(ReservedKeys.systemPrefix(HiddenKeys.QUEUE), SLOT, SLOT, 0))
                .isEqualTo(200);
    }

    @Test
    void aSlotOfTheFirstFormatIsDividedAfterItsFirstLongCount() throws IOException {
        disk.node.format.useSecondWhen(() -> false);
        put(0, KEYS);
        store = disk.restart(store);
        assertThat(count(0, KEYS)).isEqualTo(KEYS);
        awaitDivided();
        assertThat(CachedReads.call(() -> count(0, KEYS))).isEqualTo(KEYS);
    }

    @Test
    void aCountIgnoresTheChangesAfterItsSnapshot() {
        put(0, KEYS);
        awaitDivided();
        AtomicInteger checks = new AtomicInteger();
        long counted = store.read(SLOT, view -> {
            remove(3_000, 9_000);
            put(KEYS, KEYS + 5_000);
            return AwaitedReads.call(() -> checks.incrementAndGet() > 0, () -> view.count(range(0, 2 * KEYS)));
        });
        assertThat(counted).isEqualTo(KEYS);
        assertThat(checks).as("a read of all keys checks more often").hasValueLessThan(6);
    }

    @Test
    void anAbandonedCountStops() {
        put(0, KEYS);
        AtomicInteger checks = new AtomicInteger();
        assertThatThrownBy(() -> AwaitedReads.call(
                        () -> checks.incrementAndGet() < 4,
                        () -> store.read(SLOT, view -> view.count(KeyInterval.ALL.after(key(0))))))
                .isInstanceOf(AwaitedReads.Abandoned.class);
    }

    @Test
    void countsStayExactWhileSegmentsAreDividedAndJoined() {
        Random random = new Random(1);
        for (int step = 0; step < 120; step++) {
            int from = random.nextInt(KEYS);
            int to = from + random.nextInt(4_000);
            switch (random.nextInt(6)) {
                case 0 -> removeRange(from, to);
                case 1 -> remove(from, to);
                default -> put(from, to);
            }
            int low = random.nextInt(KEYS);
            int high = low + random.nextInt(KEYS);
            assertThat(count(low, high))
                    .as("step %d", step)
                    .isEqualTo(model.subSet(low, high).size());
            assertThat(store.dataBytes()).isEqualTo(model.size() * (key(0).length + 1L));
        }
    }

    private static byte[] key(int number) {
        return ReservedKeys.system(
                HiddenKeys.QUEUE, SLOT, ByteBuffer.allocate(4).putInt(number).array());
    }

    private static KeyInterval range(int from, int to) {
        return new KeyInterval(key(from), key(to));
    }

    private long count(int from, int to) {
        return store.read(SLOT, view -> view.count(range(from, to)));
    }

    private void put(int from, int to) {
        IntStream.range(from, to).forEach(number -> {
            store.contents.update(() -> store.put(SLOT, key(number), new byte[1], 1, 0));
            model.add(number);
        });
    }

    private void remove(int from, int to) {
        IntStream.range(from, to).forEach(number -> store.contents.update(() -> store.remove(SLOT, key(number))));
        model.subSet(from, to).clear();
    }

    private boolean removeRange(int from, int to) {
        store.contents.update(() -> store.removeRange(SLOT, range(from, to)));
        model.subSet(from, to).clear();
        return true;
    }

    private void awaitDivided() {
        await().until(() ->
                !store.contents.locked(() -> store.contents.slot(SLOT).dividing.get()));
    }
}
