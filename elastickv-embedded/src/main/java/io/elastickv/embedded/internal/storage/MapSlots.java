package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * In which slots each map has keys, so that a small one is not looked for among the keys of large ones. Any threads may
 * read and add; what removes is the only one that changes it then.
 */
final class MapSlots {
    static final int NONE = Integer.MAX_VALUE;

    /** The entry of the hash map, and the objects of its key and value. */
    private static final int MAP_OVERHEAD_BYTES = 112;

    /** Words begin at multiples of 64 in all of these, so that a split hands over whole words. */
    private final int firstWord;

    private final int words;
    private final StoredBytes.Account account;

    /** A bit for each slot, by the prefix of the map. */
    private final Map<ByteKey, AtomicLongArray> maps = new ConcurrentHashMap<>();

    MapSlots(int firstSlot, int lastSlot, StoredBytes.Account account) {
        this.firstWord = firstSlot / Long.SIZE;
        this.words = lastSlot / Long.SIZE - firstWord + 1;
        this.account = account;
    }

    void add(ByteKey map, int slot) {
        set(map, slot / Long.SIZE, 1L << slot);
    }

    private void set(ByteKey map, int word, long bits) {
        maps.computeIfAbsent(map, same -> {
                    account.add(bytesOf(map));
                    return new AtomicLongArray(words);
                })
                .accumulateAndGet(word - firstWord, bits, (before, more) -> before | more);
    }

    private long bytesOf(ByteKey map) {
        return MAP_OVERHEAD_BYTES + map.bytes.length + (long) words * Long.BYTES;
    }

    void remove(ByteKey map, int slot) {
        move(map, null, slot, slot);
    }

    /** Hands slots over, or with null forgets them. */
    void moveTo(@Nullable MapSlots to, int first, int last) {
        maps.keySet().forEach(map -> move(map, to, first, last));
    }

    private void move(ByteKey map, @Nullable MapSlots to, int first, int last) {
        AtomicLongArray slots = maps.get(map);
        if (slots == null) {
            return;
        }
        for (int word = first / Long.SIZE; word <= last / Long.SIZE; word++) {
            long present = slots.get(word - firstWord);
            long leaving = present & from(first, word) & ~from(last + 1, word);
            slots.set(word - firstWord, present & ~leaving);
            if (to != null && leaving != 0) {
                to.set(map, word, leaving);
            }
        }
        if (IntStream.range(0, words).allMatch(word -> slots.get(word) == 0)) {
            maps.remove(map);
            account.add(-bytesOf(map));
        }
    }

    /** The bits of a word that stand for {@code slot} and the slots behind it. */
    private static long from(int slot, int word) {
        int ofSlot = slot / Long.SIZE;
        return word == ofSlot ? -1L << slot : word > ofSlot ? -1L : 0;
    }

    /** The first slot from {@code slot} on in which the map has a key, or {@link #NONE}. */
    int next(ByteKey map, int slot) {
        AtomicLongArray slots = maps.get(map);
        for (int word = slot / Long.SIZE; slots != null && word < firstWord + words; word++) {
            long bits = slots.get(word - firstWord) & from(slot, word);
            if (bits != 0) {
                return word * Long.SIZE + Long.numberOfTrailingZeros(bits);
            }
        }
        return NONE;
    }
}
