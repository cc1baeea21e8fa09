package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Lists the keys of one slot in the order of their {@linkplain ScanPosition#hash hashes}. Scans use this order because
 * a Redis cursor is a number, which has room for a hash but not for a key.
 *
 * <p>Only a large slot gets a second tree that keeps its keys in hash order. Most slots are small, and for them it is
 * cheaper to sort the keys again for each page of a scan.
 *
 * <p>Reads may run concurrently with each other, but not with a write.
 */
final class ScanIndex {

    /** One more than the largest hash. */
    static final int END = 1 << 24;

    // A small slot sorts its keys by hash for each scan. The slot switches to a sorted tree when it has more than
    // MAX_SORTED_KEYS keys, or a key longer than MAX_SORTED_KEY_BYTES. The tree is kept until the slot is empty.
    private static final int MAX_SORTED_KEYS = 512;
    private static final int MAX_SORTED_KEY_BYTES = 1024;

    /**
     * The maximum number of keys that are read from the tree at once. The limit bounds the memory used if the keys are
     * very long.
     */
    private static final int MAX_SLICE_KEYS = 128;

    private static final int POSITION_BYTES = 4;

    /**
     * Consecutive keys in hash order. Keys with equal hashes are never divided between two slices.
     *
     * @param nextHash the hash at which the next slice starts, or {@link #END}
     */
    record Slice(List<byte[]> keys, int nextHash) {}

    private final KeyTree inKeyOrder;

    /**
     * The slot's keys in the order in which scans visit them, or an empty tree while the slot is small enough to be
     * sorted for each scan. Each key is preceded by its space (1 byte, see {@link HiddenKeys}) and its hash (3 bytes,
     * big-endian). The space comes first, so that a scan of one space, such as one Redis database, never visits the
     * keys of another space.
     */
    private final KeyTree inHashOrder;

    ScanIndex(KeyTree inKeyOrder, KeyTree.Pages pages) {
        this.inKeyOrder = inKeyOrder;
        this.inHashOrder = new KeyTree(pages);
    }

    /** Records that a key has just been added to the slot's main, key-ordered tree. */
    void added(byte[] key) {
        if (!inHashOrder.isEmpty()) {
            inHashOrder.add(element(key));
        } else if (inKeyOrder.size() > MAX_SORTED_KEYS || key.length > MAX_SORTED_KEY_BYTES) {
            for (byte[] present : inKeyOrder.slice(0, inKeyOrder.size())) {
                inHashOrder.add(element(present));
            }
        }
    }

    /**
     * Records that a key has been removed from the slot's main, key-ordered tree. Until this call, {@link #slice} may
     * still return the key.
     */
    void removed(byte[] key) {
        if (inKeyOrder.isEmpty()) {
            inHashOrder.clear();
        } else if (!inHashOrder.isEmpty()) {
            inHashOrder.remove(element(key));
        }
    }

    /**
     * Returns up to about {@code limit} keys of a space whose hashes are at least {@code fromHash} and less than
     * {@code endHash}.
     */
    Slice slice(byte space, int fromHash, int endHash, int limit) {
        return inHashOrder.isEmpty()
                ? sort(space, fromHash, endHash, limit)
                : readTree(space, fromHash, endHash, limit);
    }

    private Slice sort(byte space, int fromHash, int endHash, int limit) {
        List<byte[]> all = inKeyOrder.slice(0, inKeyOrder.size());
        long[] hashAndIndex = new long[all.size()];
        int count = 0;
        for (int i = 0; i < all.size(); i++) {
            int hash = ScanPosition.hash(all.get(i));
            if (hash >= fromHash && hash < endHash && HiddenKeys.spaceOf(all.get(i)) == space) {
                hashAndIndex[count++] = (long) hash << Integer.SIZE | i;
            }
        }
        Arrays.sort(hashAndIndex, 0, count);
        List<byte[]> keys = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int hash = (int) (hashAndIndex[i] >>> Integer.SIZE);
            if (i >= limit && hash != (int) (hashAndIndex[i - 1] >>> Integer.SIZE)) {
                return new Slice(keys, hash);
            }
            keys.add(all.get((int) hashAndIndex[i]));
        }
        return new Slice(keys, END);
    }

    private Slice readTree(byte space, int fromHash, int endHash, int limit) {
        long from = rankOf(space, fromHash);
        long end = rankOf(space, endHash);
        long to = Math.min(end, from + Math.min(limit, MAX_SLICE_KEYS));
        List<byte[]> elements = inHashOrder.slice(from, to);
        int nextHash = END;
        if (to < end) {
            int afterLast = hashOf(elements.get(elements.size() - 1)) + 1;
            long groupEnd = rankOf(space, afterLast);
            elements.addAll(inHashOrder.slice(to, groupEnd));
            nextHash = groupEnd < end ? afterLast : END;
        }
        elements.replaceAll(element -> Arrays.copyOfRange(element, POSITION_BYTES, element.length));
        return new Slice(elements, nextHash);
    }

    void clear() {
        inHashOrder.clear();
    }

    /** A hash of {@link #END} carries over into the byte of the space, and so stands for the end of the space. */
    private long rankOf(byte space, int hash) {
        return inHashOrder.rank(
                ByteBuffer.allocate(POSITION_BYTES).putInt(space * END + hash).array());
    }

    private static int hashOf(byte[] element) {
        return ByteBuffer.wrap(element).getInt() % END;
    }

    private static byte[] element(byte[] key) {
        return ByteBuffer.allocate(POSITION_BYTES + key.length)
                .putInt(HiddenKeys.spaceOf(key) * END + ScanPosition.hash(key))
                .put(key)
                .array();
    }
}
