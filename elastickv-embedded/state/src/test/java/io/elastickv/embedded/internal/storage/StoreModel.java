package io.elastickv.embedded.internal.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** A store together with a sorted map that holds the same entries. Each method compares one read with the map. */
final class StoreModel {

    /**
     * A key together with the key's slot. The key is stored as a string with one character for each byte, so the
     * strings sort in the same order as the bytes.
     */
    record SlotKey(int slot, String text) implements Comparable<SlotKey> {

        static SlotKey of(byte[] bytes) {
            return new SlotKey(KeySlot.of(bytes), new String(bytes, ISO_8859_1));
        }

        byte[] bytes() {
            return text.getBytes(ISO_8859_1);
        }

        @Override
        public int compareTo(SlotKey other) {
            return slot != other.slot ? Integer.compare(slot, other.slot) : text.compareTo(other.text);
        }
    }

    /** An entry in a form that can be compared with {@code equals}. */
    record Contents(int length, int hash, long version, long expiresAtMillis) {

        static Contents of(StoredValue value) {
            return value == null
                    ? null
                    : new Contents(
                            value.value().length,
                            Arrays.hashCode(value.value()),
                            value.version(),
                            value.expiresAtMillis());
        }
    }

    final NavigableMap<SlotKey, Contents> entries = new TreeMap<>();
    ShardStore store;
    int first;
    int last;

    StoreModel(ShardStore store, int first, int last) {
        this.store = store;
        this.first = first;
        this.last = last;
    }

    NavigableMap<SlotKey, Contents> slots(int from, int to) {
        return entries.subMap(new SlotKey(from, ""), true, new SlotKey(to + 1, ""), false);
    }

    List<SlotKey> keys(int slot, KeyInterval interval) {
        return slots(slot, slot).keySet().stream()
                .filter(key -> interval.contains(key.bytes()))
                .toList();
    }

    private boolean isExpired(SlotKey key, long nowMillis) {
        return Timed.isExpired(entries.get(key).expiresAtMillis(), nowMillis);
    }

    void checkKey(SlotKey key) {
        Contents expected = entries.get(key);
        assertThat(Contents.of(store.get(key.slot(), key.bytes()))).isEqualTo(expected);
        assertThat(store.describe(key.slot(), key.bytes()))
                .isEqualTo(
                        expected == null
                                ? null
                                : new EntryInfo(expected.version(), expected.expiresAtMillis(), expected.length()));
    }

    void checkRange(int slot, KeyInterval interval, boolean reverse, int limit) {
        List<SlotKey> all = new ArrayList<>(keys(slot, interval));
        if (reverse) {
            Collections.reverse(all);
        }
        long now = store.logTimeMillis();
        long expired = all.stream().filter(key -> isExpired(key, now)).count();
        store.read(slot, reader -> {
            assertThat(keysOf(reader.keys(interval, reverse, limit)))
                    .isEqualTo(all.subList(0, Math.min(limit, all.size())));
            assertThat(reader.count(interval)).isEqualTo(all.size());
            assertThat(reader.countExpired(interval, now)).isEqualTo(expired);
            assertThat(expired == 0 || reader.mayHaveExpired(now)).isTrue();
            return all;
        });
    }

    void checkCounters(int from, int to, byte[] mapPrefix) {
        long now = store.logTimeMillis();
        List<SlotKey> keys = List.copyOf(slots(from, to).keySet());
        assertThat(store.size()).isEqualTo(entries.size());
        assertThat(store.countKeys(from, to))
                .isEqualTo(keys.stream()
                        .filter(key -> !ReservedKeys.isSystem(key.bytes()))
                        .count());
        List<SlotKey> ofMap = keys.stream()
                .filter(key -> ReservedKeys.startsWith(key.bytes(), mapPrefix))
                .toList();
        assertThat(store.countMap(mapPrefix, from, to, now))
                .isEqualTo(ofMap.stream().filter(key -> !isExpired(key, now)).count());
        assertThat(keysOf(store.keys(from, to, mapPrefix, Integer.MAX_VALUE))).isEqualTo(ofMap);
        List<byte[]> ordered = store.disk() == null
                ? null
                : store.orderedKeys(KeyInterval.withPrefix(mapPrefix), false, Integer.MAX_VALUE);
        assertThat(ordered == null || new TreeSet<>(keysOf(ordered)).containsAll(ofMap))
                .isTrue();
        List<Integer> visited = new ArrayList<>();
        for (int slot = store.nextSlot(from, mapPrefix); slot <= to; slot = store.nextSlot(slot + 1, mapPrefix)) {
            visited.add(slot);
        }
        assertThat(visited)
                .isEqualTo(ofMap.stream().map(SlotKey::slot).distinct().toList());
    }

    void checkScan(int limit) {
        long now = store.logTimeMillis();
        long end = ScanPosition.order(last + 1, 0);
        List<SlotKey> scanned = new ArrayList<>();
        for (long position = ScanPosition.order(first, 0); position < end; ) {
            ScanResult page = store.scan(position, end, limit);
            assertThat(page.keys()).hasSizeLessThanOrEqualTo(limit + 1);
            scanned.addAll(keysOf(page.keys()));
            position = page.nextOrder();
        }
        assertThat(scanned)
                .isEqualTo(entries.keySet().stream()
                        .filter(key -> !isExpired(key, now) && !ReservedKeys.isSystem(key.bytes()))
                        .sorted(Comparator.comparingLong(
                                key -> ScanPosition.order(key.slot(), ScanPosition.hash(key.bytes()))))
                        .toList());
    }

    void checkExpired() {
        long now = store.logTimeMillis();
        assertThat(keysOf(store.collectExpired(now, Integer.MAX_VALUE)).stream().sorted())
                .isEqualTo(entries.keySet().stream()
                        .filter(key -> isExpired(key, now))
                        .toList());
    }

    /** Must be called when no background work is left. */
    void checkBytes() {
        long expected = 0;
        for (Map.Entry<SlotKey, Contents> entry : entries.entrySet()) {
            expected += entry.getKey().text().length() + entry.getValue().length();
        }
        assertThat(Stream.of(store.dataBytes(), store.dataBytes(first, first) + store.dataBytes(first + 1, last)))
                .containsOnly(expected);
    }

    private static List<SlotKey> keysOf(List<byte[]> keys) {
        return keys.stream().map(SlotKey::of).toList();
    }
}
