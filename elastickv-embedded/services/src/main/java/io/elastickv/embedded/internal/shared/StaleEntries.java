package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import java.util.concurrent.CompletableFuture;

/**
 * Remembers the entries of one cache that failed changes have left outdated, and removes those entries as soon as their
 * shards are available (ADR 0108). The cache must repair a key before it reads or writes the key. The cache then never
 * returns an outdated value, and the removal never undoes a later write of this instance.
 *
 * <p>All keys are store keys. The default methods remember nothing. Implementations are thread-safe.
 */
public interface StaleEntries {

    /** Reports that an entry may not have been replaced. The old value is removed unless it is state. */
    default void putFailed(Bytes key) {}

    /** Like {@link #putFailed(Bytes)}, but an entry that already has the new value may stay. */
    default void putFailed(Bytes key, Bytes value) {}

    /**
     * Reports that a removal has thrown an exception. Another instance may write new state before the repair. State is
     * therefore removed only if the local replica has applied its write by now.
     */
    default void evictionFailed(Bytes key) {}

    /** Like {@link #evictionFailed}, for all entries. */
    default void allFailed() {}

    /**
     * Reports that a background write has failed. Its caller expects that the old value is gone, even if it is state.
     */
    default void removalFailed(Bytes key) {}

    /** Like {@link #removalFailed}, for all entries. */
    default void clearFailed() {}

    /** Returns whether no removal is outstanding. This costs only a volatile read. */
    default boolean isEmpty() {
        return true;
    }

    /** Returns whether a failed removal or clear of the key is still outstanding. */
    default boolean isRemoved(Bytes key) {
        return false;
    }

    /** Returns whether a stored entry is waiting for its removal. */
    default boolean contains(Bytes key, Bytes value) {
        return false;
    }

    /**
     * Blocks until a key has no outdated entry.
     *
     * @throws io.elastickv.api.ElastickvException if the entry may still exist
     */
    default void repair(Bytes key) {}

    /** The non-blocking form of {@link #repair}. */
    default CompletableFuture<Boolean> repairAsync(Bytes key) {
        return CompletableFuture.completedFuture(true);
    }

    /** Waits for the outstanding removals unless there is an outage, and logs a warning if any remain. */
    default void finish(long nanos) {}
}
