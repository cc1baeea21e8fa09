package io.elastickv.embedded.internal.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.StoreModel.Contents;
import io.elastickv.embedded.internal.storage.StoreModel.SlotKey;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;

/**
 * Tests the contract of {@link ShardStore}. The same seeded random operations run against each storage engine and
 * against a sorted map, and every read must agree with the map. The test also reads snapshots slowly while the stores
 * are changed, split and merged.
 */
public abstract class ShardStoreContract {

    private static final int OPERATIONS = 4_000;
    protected static final int FIRST_SLOT = 100;
    protected static final int LAST_SLOT = 420;

    /** Hash tags of slots that share buckets. The first tags are used most often, so their slots become large. */
    private static final List<String> TAGS = IntStream.iterate(0, tag -> tag + 1)
            .mapToObj(tag -> "{" + tag + "}")
            .filter(tag -> slotOf(tag) >= FIRST_SLOT && slotOf(tag) <= LAST_SLOT)
            .limit(24)
            .toList();

    private static final List<String> PREFIXES = List.of("", "ekv:map:a:", "ekv:map:ab:");

    /** An open snapshot under test, with the entries that are expected and the entries that have been read so far. */
    private record Reading(
            StoreCapture capture,
            Deque<CheckpointSource.Part> parts,
            Map<SlotKey, Contents> expected,
            Map<SlotKey, Contents> actual) {}

    private final List<StoreModel> shards = new ArrayList<>();
    private final List<Reading> readings = new ArrayList<>();
    private Random random;
    private long index;
    private int snapshotsCompared;

    @AfterEach
    protected void close() {
        shards.forEach(shard -> shard.store.close());
    }

    /**
     * Lets a subclass act on a store between two operations, and returns the store with which the test continues.
     *
     * @param index the number of the last operation
     */
    protected ShardStore afterOperation(ShardStore store, long index) throws IOException {
        return store;
    }

    /** Runs the test on an empty store for the slots from {@link #FIRST_SLOT} to {@link #LAST_SLOT}. */
    protected final void compareWithModel(ShardStore store, int seed) throws IOException {
        random = new Random(seed);
        shards.add(new StoreModel(store, FIRST_SLOT, LAST_SLOT));
        for (index = 1; index <= OPERATIONS; index++) {
            for (StoreModel shard : shards) {
                shard.store.beginCommand(index);
                shard.store.advanceTime(index);
            }
            String tag = TAGS.get(random.nextInt(1 + random.nextInt(random.nextBoolean() ? 2 : TAGS.size())));
            change(ownerOf(slotOf(tag)), tag);
            StoreModel owner = ownerOf(slotOf(tag));
            owner.store = afterOperation(owner.store, index);
            read(owner, tag);
            if (!readings.isEmpty() && random.nextInt(8) == 0) {
                continueReading(readings.get(random.nextInt(readings.size())));
            }
        }
        while (!readings.isEmpty()) {
            continueReading(readings.get(0));
        }
        assertThat(snapshotsCompared).isGreaterThan(3);
        shards.forEach(this::checkThatAllMemoryIsReleased);
    }

    private void change(StoreModel shard, String tag) throws IOException {
        int choice = random.nextInt(1_000);
        if (choice < 750) {
            writeBatch(shard, tag);
        } else if (choice < 770) {
            KeyInterval interval = randomInterval(tag);
            maybePrepare(shard, tag, disk -> disk.prepareRemoval(slotOf(tag), interval));
            removeRange(shard, slotOf(tag), interval);
        } else if (choice < 950) {
            shard.store.maintain();
        } else if (choice < 960) {
            shard.store.compact();
        } else if (choice < 985) {
            openSnapshot(shard);
        } else if (choice < 992) {
            maybePrepare(shard, tag, DiskAccess::prepareSplit);
            split(shard);
        } else if (choice < 999) {
            merge(shard);
        } else {
            shard.store.clear();
            shard.entries.clear();
        }
    }

    /** A preparation must not change the result of an operation, even if the store changes in between. */
    private void maybePrepare(StoreModel shard, String tag, Consumer<DiskAccess> preparation) {
        DiskAccess disk = shard.store.disk();
        if (disk == null || random.nextInt(4) == 0) {
            return;
        }
        preparation.accept(disk);
        switch (random.nextInt(4)) {
            case 0 -> removeRange(shard, slotOf(tag), randomInterval(tag));
            case 1, 2 -> writeBatch(shard, tag);
            default -> {}
        }
    }

    private void writeBatch(StoreModel shard, String tag) {
        int slot = slotOf(tag);
        shard.store.beginWrite(slot);
        for (int count = random.nextInt(20) == 0 ? 200 : 3; count > 0; count--) {
            SlotKey key = randomKey(tag);
            Contents old = shard.entries.get(key);
            long expiry = random.nextInt(4) == 0 ? index + random.nextInt(500) : 0;
            int choice = random.nextInt(10);
            if (choice < 7) {
                byte[] value = new byte[random.nextInt(10) == 0 ? random.nextInt(2_000) : random.nextInt(40)];
                random.nextBytes(value);
                put(shard, key, new StoredValue(value, index, expiry));
            } else if (choice < 9) {
                assertThat(shard.store.remove(slot, key.bytes()))
                        .isEqualTo(old == null ? ShardStore.ABSENT : old.expiresAtMillis());
                shard.entries.remove(key);
            } else {
                shard.store.setExpiry(slot, key.bytes(), expiry);
                shard.entries.computeIfPresent(
                        key, (same, e) -> new Contents(e.length(), e.hash(), e.version(), expiry));
            }
            shard.checkKey(key);
        }
        shard.store.endWrite(slot);
    }

    private static void put(StoreModel shard, SlotKey key, StoredValue value) {
        shard.store.put(key.slot(), key.bytes(), value.value(), value.version(), value.expiresAtMillis());
        shard.entries.put(key, Contents.of(value));
    }

    private static void removeRange(StoreModel shard, int slot, KeyInterval interval) {
        shard.store.beginWrite(slot);
        shard.store.removeRange(slot, interval);
        shard.store.endWrite(slot);
        shard.keys(slot, interval).forEach(shard.entries::remove);
    }

    private void split(StoreModel left) {
        if (left.first == left.last) {
            return;
        }
        int slot = random.nextInt(left.first + 1, left.last + 1);
        StoreModel right = new StoreModel(left.store.split(slot), slot, left.last);
        right.entries.putAll(left.slots(slot, left.last));
        left.slots(slot, left.last).clear();
        left.last = slot - 1;
        shards.add(shards.indexOf(left) + 1, right);
        assertThatThrownBy(() -> left.store.get(slot, new byte[1])).isInstanceOf(SlotMovedException.class);
    }

    /** Copies the next shard into a shard, as a merge does. Both copies of each key exist for a while. */
    private void merge(StoreModel left) throws IOException {
        if (left.last == LAST_SLOT) {
            return;
        }
        StoreModel right = shards.remove(shards.indexOf(left) + 1);
        left.store = left.store.widen(right.last);
        left.last = right.last;
        for (SlotKey key : right.entries.keySet()) {
            left.store.beginWrite(key.slot());
            put(left, key, right.store.get(key.slot(), key.bytes()));
            left.store.endWrite(key.slot());
        }
        assertThat(left.slots(right.first, right.last)).isEqualTo(right.entries);
        while (!readings.isEmpty()) {
            continueReading(readings.get(0));
        }
        right.store.close();
    }

    private void openSnapshot(StoreModel shard) {
        if (!shard.store.isCapturing()) {
            StoreCapture capture = shard.store.beginCapture(new CaptureBound(1 << 30, 1 << 30));
            assertThat(capture.keys()).isEqualTo(shard.entries.size());
            readings.add(new Reading(
                    capture, new ArrayDeque<>(capture.parts()), new TreeMap<>(shard.entries), new TreeMap<>()));
        }
    }

    private void continueReading(Reading reading) throws IOException {
        CheckpointSource.Part part = reading.parts().peek();
        if (part == null) {
            assertThat(reading.actual()).isEqualTo(reading.expected());
            reading.capture().close();
            readings.removeIf(other -> other.capture().equals(reading.capture()));
            snapshotsCompared++;
            return;
        }
        boolean more = part.stepEntries((key, value, version, expiry) -> {
            StoredValue stored = new StoredValue(value.clone(), version, expiry);
            SlotKey copied = SlotKey.of(key.clone());
            assertThat(reading.actual().put(copied, Contents.of(stored))).isNull();
        });
        if (!more) {
            reading.parts().remove();
        }
    }

    private void read(StoreModel shard, String tag) {
        shard.checkKey(randomKey(tag));
        int choice = random.nextInt(100);
        if (choice < 15) {
            shard.checkRange(slotOf(tag), randomInterval(tag), random.nextBoolean(), 1 + random.nextInt(300));
        } else if (choice < 20) {
            int from = random.nextBoolean() ? shard.first : random.nextInt(shard.first, shard.last + 1);
            int to = random.nextBoolean() ? shard.last : random.nextInt(from, shard.last + 1);
            shard.checkCounters(from, to, bytes(PREFIXES.get(1 + random.nextInt(2))));
        } else if (choice < 21) {
            shard.checkScan(1 + random.nextInt(200));
        } else if (choice < 23) {
            shard.checkExpired();
        }
    }

    private void checkThatAllMemoryIsReleased(StoreModel shard) {
        finishMaintenance(shard);
        shard.checkBytes();
        for (int slot = shard.first; slot <= shard.last; slot++) {
            removeRange(shard, slot, KeyInterval.ALL);
        }
        finishMaintenance(shard);
        assertThat(List.of(shard.store.size(), shard.store.dataBytes(), shard.store.indexBytes()))
                .containsOnly(0L);
    }

    private static void finishMaintenance(StoreModel shard) {
        while (shard.store.needsMaintenance()) {
            assertThat(shard.store.maintain()).isTrue();
        }
    }

    private SlotKey randomKey(String tag) {
        String name = Integer.toString(random.nextInt(1_000), 7);
        if (random.nextInt(20) == 0) {
            byte kind = random.nextBoolean() ? ReservedKeys.QUEUE : ReservedKeys.CHANGE;
            return SlotKey.of(ReservedKeys.system(kind, slotOf(tag), bytes(name)));
        }
        return SlotKey.of(bytes(PREFIXES.get(random.nextInt(PREFIXES.size())) + tag + name));
    }

    private KeyInterval randomInterval(String tag) {
        byte[] key = randomKey(tag).bytes();
        return random.nextBoolean()
                ? KeyInterval.withPrefix(Arrays.copyOf(key, Math.max(1, key.length - random.nextInt(5))))
                : new KeyInterval(
                        key, random.nextInt(10) == 0 ? null : randomKey(tag).bytes());
    }

    private StoreModel ownerOf(int slot) {
        return shards.stream().filter(shard -> slot <= shard.last).findFirst().orElseThrow();
    }

    private static int slotOf(String tag) {
        return KeySlot.of(bytes(tag));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }
}
