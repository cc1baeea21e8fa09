package io.elastickv.embedded.internal.collection;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.KeyEviction;
import java.util.Arrays;

/**
 * Builds the marks that identify the keys of Redis clients in database 0, which shares its keys with the Java API (ADR
 * 0072). A mark is an empty hidden entry whose name is the marked key. Writing a mark needs cluster version 4.
 *
 * <p>A shard stores a mark only if an earlier step of the same command has written the key. The shard removes the mark
 * whenever the key is written again or deleted.
 */
public final class EvictionMarks {
    private static final byte[] MAP_PREFIX = "ekv:map:".getBytes(US_ASCII);

    /** A transaction that supports {@link EvictionMarks#markWrites}. */
    public interface Marking {
        void markWrites(int minValueBytes);
    }

    private EvictionMarks() {}

    /** Returns whether a key can have a mark. Hidden keys and the keys of maps cannot. */
    public static boolean isMarkable(byte[] key) {
        return key.length <= Limits.MAX_KEY_BYTES - HiddenKeys.OVERHEAD_BYTES
                && !HiddenKeys.isHidden(key)
                && !Arrays.equals(key, 0, Math.min(key.length, MAP_PREFIX.length), MAP_PREFIX, 0, MAP_PREFIX.length);
    }

    /**
     * Returns whether a Redis client's write of a stored value needs a mark. A collection gets a mark only if all
     * values do, because every small change of a collection would rewrite the mark.
     *
     * @param minValueBytes the result of {@link KeyEviction#minMarkedBytes}
     */
    public static boolean isNeeded(Bytes key, Bytes value, int minValueBytes) {
        return value.length() >= minValueBytes
                && isMarkable(UnsafeBytes.array(key))
                && (minValueBytes == 0 || !Head.isHead(key, value));
    }

    /** Returns the key of the mark of a key for which {@link #isMarkable} is true. */
    public static byte[] markOf(byte[] key) {
        return UnsafeBytes.array(HiddenKeys.of(HiddenKeys.MARK, KeySlot.of(key), key));
    }

    /** Returns the key to which a mark belongs. */
    public static byte[] markedKey(byte[] mark) {
        return HiddenKeys.nameOf(UnsafeBytes.wrap(mark));
    }

    /**
     * Makes a transaction mark each written key for which a mark {@linkplain #isNeeded is needed}. The marks do not
     * count toward the limits of the transaction.
     */
    public static void markWrites(Transaction transaction, int minValueBytes) {
        if (transaction instanceof Marking marking) {
            marking.markWrites(minValueBytes);
        }
    }
}
