package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Records what the failed attempts to run a transaction, or a queue of calls, have revealed. This history decides
 * whether the next attempt takes locks, and which keys that attempt locks and fetches in advance. Immutable.
 *
 * @param id identifies the series of attempts
 * @param beganMillis the start of the first attempt
 * @param conflicts the number of attempts that have failed
 * @param mustLock whether the keys are known to be contended
 * @param readKeys the keys that the next attempt will probably read
 * @param writtenKeys the keys that the next attempt may write
 */
public record ConflictHistory(
        long id, long beganMillis, int conflicts, boolean mustLock, Set<Bytes> readKeys, Set<Bytes> writtenKeys) {

    /** After this many conflicts an attempt takes locks, because other writers could otherwise starve it. */
    private static final int OPTIMISTIC_ATTEMPTS = 3;

    public static ConflictHistory empty(long id, long beganMillis) {
        return new ConflictHistory(id, beganMillis, 0, false, Set.of(), Set.of());
    }

    /** A very large transaction locks after its first conflict, because the timeout allows only a few attempts. */
    public boolean needsLocks() {
        return mustLock || conflicts >= OPTIMISTIC_ATTEMPTS || readKeys.size() > Transaction.MAX_KEYS;
    }

    /**
     * Returns the history after another failed attempt.
     *
     * @param complete whether the code of all calls ran to its end, so that the draft contains all keys that the calls
     *     write
     * @param contended whether other transactions have recently had conflicts on the same keys
     */
    public ConflictHistory after(Draft draft, boolean complete, boolean contended) {
        Set<Bytes> read = new LinkedHashSet<>(draft.readKeys);
        Set<Bytes> written = new LinkedHashSet<>(draft.writtenKeys());
        if (!complete) {
            // The transaction's code was cut short, so guess which keys it would have gone on to write. Normally,
            // assume that every key that it read would also have been written. Make an exception for a key that the
            // previous attempt has shown to be read-only.
            read.stream().filter(key -> !isOnlyRead(key)).forEach(written::add);
            if (readKeys.size() + writtenKeys.size() <= 2 * Transaction.MAX_KEYS) {
                read.addAll(readKeys);
                written.addAll(writtenKeys);
            }
        }
        return new ConflictHistory(id, beganMillis, conflicts + 1, mustLock || contended, read, written);
    }

    public ConflictHistory withoutKeys() {
        return new ConflictHistory(id, beganMillis, conflicts, mustLock, Set.of(), Set.of());
    }

    public boolean isOnlyRead(Bytes key) {
        return readKeys.contains(key) && !writtenKeys.contains(key);
    }
}
