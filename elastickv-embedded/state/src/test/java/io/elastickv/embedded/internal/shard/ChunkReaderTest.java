package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ChunkReaderTest {

    private final ShardStore store =
            new MemoryStore(StorageKind.HEAP, StorageOptions.DEFAULTS, 0, KeySlot.COUNT - 1, KeySlot::of);

    @AfterEach
    void close() {
        store.close();
    }

    /** Writes one key for each hash tag from 0 to {@code tags - 1}, and returns the keys' slots in order. */
    private List<Integer> fill(int tags, int bytes) {
        store.beginCommand(1);
        IntStream.range(0, tags).forEach(tag -> {
            byte[] key = ("{" + tag + "}").getBytes(US_ASCII);
            put(KeySlot.of(key), key, new byte[bytes], 1, 0);
        });
        return IntStream.range(0, tags)
                .map(tag -> KeySlot.of(("{" + tag + "}").getBytes(US_ASCII)))
                .distinct()
                .sorted()
                .boxed()
                .toList();
    }

    private void put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
        store.beginWrite(slot);
        store.put(slot, key, value, version, expiresAtMillis);
        store.endWrite(slot);
    }

    private int measure(int first, long maxBytes, long maxEntries) {
        return ChunkReader.measure(store, first, KeySlot.COUNT - 1, maxBytes, maxEntries);
    }

    @Test
    void slotsAreTakenAsLongAsTheyFit() {
        List<Integer> slots = fill(10, 1000);
        assertThat(slots).hasSize(10);
        assertThat(measure(0, 3 * 1020, 10)).isEqualTo(slots.get(3) - 1);
        assertThat(measure(slots.get(4), 2 * 1020, 10)).isEqualTo(slots.get(6) - 1);
        assertThat(measure(0, 1 << 20, 10)).isEqualTo(KeySlot.COUNT - 1);
    }

    @Test
    void theRangeEndsBeforeASlotThatIsTooLarge() {
        List<Integer> slots = fill(3, 5000);
        int first = slots.get(0);
        assertThat(measure(first, 4_000, 10)).isEqualTo(first - 1);
        assertThat(measure(first + 1, 4_000, 10)).isEqualTo(slots.get(1) - 1);
    }

    @Test
    void theRangeEndsBeforeASlotWithTooManyEntries() {
        List<Integer> slots = fill(3, 1);
        assertThat(measure(0, Long.MAX_VALUE, 3)).isEqualTo(KeySlot.COUNT - 1);
        assertThat(measure(0, Long.MAX_VALUE, 2)).isEqualTo(slots.get(2) - 1);
    }

    @Test
    void whatIsExpiredMovesAlongSoThatWatchesHearOfIt() {
        fill(2, 10);
        put(KeySlot.of("x".getBytes(US_ASCII)), "x".getBytes(US_ASCII), new byte[1], 1, 5);
        store.advanceTime(5);
        List<MergeChunk.Entry> read = ChunkReader.read(store, 0, KeySlot.COUNT - 1);
        assertThat(read).hasSize(3);
        assertThat(read.stream().map(MergeChunk.Entry::value).map(StoredValue::version))
                .containsOnly(1L);
    }
}
