package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * In which slots each group of keys, such as a map, has any: so a small one is not looked for among the keys of large
 * ones. Any threads may read and add; what removes is the only one that changes it then.
 */
final class GroupSlots {
    static final int NONE = Integer.MAX_VALUE;

    /** The entry of the hash map, and the objects of its key and value. */
    private static final int GROUP_OVERHEAD_BYTES = 112;

    /** Words begin at multiples of 64 in all of these, so that a split hands over whole words. */
    private final int firstWord;

    private final int words;
    private final StoredBytes.Account account;

    /** A bit for each slot, by the prefix of the group. */
    private final Map<ByteKey, AtomicLongArray> groups = new ConcurrentHashMap<>();

    GroupSlots(int firstSlot, int lastSlot, StoredBytes.Account account) {
        this.firstWord = firstSlot / Long.SIZE;
        this.words = lastSlot / Long.SIZE - firstWord + 1;
        this.account = account;
    }

    void add(ByteKey group, int slot) {
        set(group, slot / Long.SIZE, 1L << slot);
    }

    private void set(ByteKey group, int word, long bits) {
        groups.computeIfAbsent(group, same -> {
                    account.add(bytesOf(group));
                    return new AtomicLongArray(words);
                })
                .accumulateAndGet(word - firstWord, bits, (before, more) -> before | more);
    }

    private long bytesOf(ByteKey group) {
        return GROUP_OVERHEAD_BYTES + group.bytes.length + (long) words * Long.BYTES;
    }

    void remove(ByteKey group, int slot) {
        move(group, null, slot, slot);
    }

    /** Hands slots over, or with null forgets them. */
    void moveTo(@Nullable GroupSlots to, int first, int last) {
        groups.keySet().forEach(group -> move(group, to, first, last));
    }

    private void move(ByteKey group, @Nullable GroupSlots to, int first, int last) {
        AtomicLongArray slots = groups.get(group);
        if (slots == null) {
            return;
        }
        for (int word = first / Long.SIZE; word <= last / Long.SIZE; word++) {
            long present = slots.get(word - firstWord);
            long leaving = present & from(first, word) & ~from(last + 1, word);
            slots.set(word - firstWord, present & ~leaving);
            if (to != null && leaving != 0) {
                to.set(group, word, leaving);
            }
        }
        if (IntStream.range(0, words).allMatch(word -> slots.get(word) == 0)) {
            groups.remove(group);
            account.add(-bytesOf(group));
        }
    }

    /** The bits of a word that stand for {@code slot} and the slots behind it. */
    private static long from(int slot, int word) {
        int ofSlot = slot / Long.SIZE;
        return word == ofSlot ? -1L << slot : word > ofSlot ? -1L : 0;
    }

    /** The first slot from {@code slot} on in which the group has a key, or {@link #NONE}. */
    int next(ByteKey group, int slot) {
        AtomicLongArray slots = groups.get(group);
        for (int word = slot / Long.SIZE; slots != null && word < firstWord + words; word++) {
            long bits = slots.get(word - firstWord) & from(slot, word);
            if (bits != 0) {
                return word * Long.SIZE + Long.numberOfTrailingZeros(bits);
            }
        }
        return NONE;
    }
}
