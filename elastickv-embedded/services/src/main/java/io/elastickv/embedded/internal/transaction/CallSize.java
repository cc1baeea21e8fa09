package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Counts the keys and bytes that one run of a transaction's code uses, and enforces the limits of a transaction. */
final class CallSize {

    private static final int NO_SLOT = -1;

    /** Allows a value of the maximum size under a key of the maximum size. */
    private static final long MAX_BYTES_IN_ONE_SLOT = (long) Limits.MAX_BATCH_BYTES + Limits.MAX_KEY_BYTES;

    private final Set<Bytes> keys = new HashSet<>();
    private final List<Bytes> declaredKeys;
    private final int maxKeys;
    private final long maxBytes;
    private long bytes;
    private int rangeEntries;

    /** Whether all keys, including the declared keys, are known to be in {@link #slot}. */
    private boolean inOneSlot;

    private int slot = NO_SLOT;

    /**
     * @param declaredKeys the keys that the caller named before running the transaction, or an empty list. A
     *     transaction is normally limited to {@link Transaction#MAX_KEYS} keys and {@link Transaction#MAX_BYTES} bytes.
     *     If this list is not empty, and its keys and all keys that the transaction uses are in one slot, only the
     *     higher limit {@link Limits#MAX_BATCH_BYTES} applies.
     * @param internal whether the higher limits of {@link NodeInternals#call} apply across slots
     */
    CallSize(List<Bytes> declaredKeys, boolean internal) {
        this.maxKeys = internal ? NodeInternals.MAX_CALL_KEYS : Transaction.MAX_KEYS;
        this.maxBytes = internal ? NodeInternals.MAX_CALL_BYTES : Transaction.MAX_BYTES;
        this.declaredKeys = declaredKeys;
    }

    /** Checks each key, and adds it to the size of the call. */
    void addChecked(Collection<Bytes> added) {
        for (Bytes key : added) {
            ApiMapping.checkKey(key);
            add(key, 0);
        }
    }

    /** Returns an action that forgets all keys and bytes that are added after this call. */
    Runnable mark() {
        List<Bytes> keysBefore = List.copyOf(keys);
        long bytesBefore = bytes;
        int rangeEntriesBefore = rangeEntries;
        return () -> {
            keys.clear();
            keys.addAll(keysBefore);
            bytes = bytesBefore;
            rangeEntries = rangeEntriesBefore;
            slot = NO_SLOT;
        };
    }

    /** Returns the number of entries that the transaction may still read from key ranges before reaching the limit. */
    int rangeEntriesLeft() {
        return Transaction.MAX_RANGE_ENTRIES - rangeEntries;
    }

    void addRangeEntries(int entries) {
        if (entries > rangeEntriesLeft()) {
            throw ApiMapping.invalid("the transaction reads more than " + Transaction.MAX_RANGE_ENTRIES
                    + " entries from ranges; pass a smaller limit or split it into smaller transactions");
        }
        rangeEntries += entries;
    }

    void add(Bytes key, int addedValueBytes) {
        bytes += addedValueBytes + (keys.add(key) ? key.length() : 0);
        if (keys.size() <= maxKeys && bytes <= maxBytes) {
            return;
        }
        if (slot == NO_SLOT && !declaredKeys.isEmpty()) {
            slot = KeySlot.of(declaredKeys.get(0));
            inOneSlot = Stream.concat(declaredKeys.stream(), keys.stream()).allMatch(each -> KeySlot.of(each) == slot);
        }
        inOneSlot &= KeySlot.of(key) == slot;
        if (!inOneSlot) {
            throw ApiMapping.invalid("the transaction uses " + keys.size() + " keys and " + bytes
                    + " bytes, but the limits are " + maxKeys + " keys and " + maxBytes
                    + " bytes; split it into smaller transactions");
        }
        if (bytes > MAX_BYTES_IN_ONE_SLOT) {
            throw ApiMapping.invalid("the transaction uses " + bytes + " bytes, but the limit within one slot is "
                    + Limits.MAX_BATCH_BYTES + " bytes; split it into smaller transactions");
        }
    }
}
