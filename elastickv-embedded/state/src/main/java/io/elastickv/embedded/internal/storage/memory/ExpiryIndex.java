package io.elastickv.embedded.internal.storage.memory;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * The keys of one slot that have an expiry time, ordered by that time. Reads may run concurrently with each other, but
 * not with a write.
 */
final class ExpiryIndex {

    /** The result of {@link #earliestMillis} if no key has an expiry time. */
    static final long NEVER = Long.MAX_VALUE;

    private static final int KEYS_PER_SLICE = 256;

    /** Each element is an expiry time (8 bytes, big-endian) followed by a key. */
    private final KeyTree tree;

    private long earliestMillis = NEVER;

    ExpiryIndex(KeyTree.Pages pages) {
        this.tree = new KeyTree(pages);
    }

    /** Records a change of a key's expiry time. A time of 0 means that the key is absent or never expires. */
    void change(byte[] key, long oldMillis, long newMillis) {
        if (oldMillis != 0) {
            tree.remove(element(oldMillis, key));
        }
        if (newMillis != 0) {
            tree.add(element(newMillis, key));
        }
        if (oldMillis == earliestMillis) {
            earliestMillis = tree.isEmpty()
                    ? NEVER
                    : ByteBuffer.wrap(tree.slice(0, 1).get(0)).getLong();
        } else if (newMillis != 0) {
            earliestMillis = Math.min(earliestMillis, newMillis);
        }
    }

    /** Returns the earliest expiry time of any key, or {@link #NEVER}. */
    long earliestMillis() {
        return earliestMillis;
    }

    /**
     * Passes the keys that have expired by {@code nowMillis} to a visitor, oldest first, until the visitor returns
     * false. The first {@code skip} keys are left out.
     */
    void forEachExpired(long nowMillis, long skip, Predicate<byte[]> visitor) {
        long expired = nowMillis == NEVER ? tree.size() : tree.rank(element(nowMillis + 1, new byte[0]));
        for (long from = skip; from < expired; from += KEYS_PER_SLICE) {
            List<byte[]> elements = tree.slice(from, Math.min(expired, from + KEYS_PER_SLICE));
            for (byte[] element : elements) {
                if (!visitor.test(Arrays.copyOfRange(element, Long.BYTES, element.length))) {
                    return;
                }
            }
        }
    }

    void clear() {
        tree.clear();
        earliestMillis = NEVER;
    }

    private static byte[] element(long millis, byte[] key) {
        return ByteBuffer.allocate(Long.BYTES + key.length)
                .putLong(millis)
                .put(key)
                .array();
    }
}
