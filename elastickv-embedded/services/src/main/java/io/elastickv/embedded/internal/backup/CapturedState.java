package io.elastickv.embedded.internal.backup;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.storage.checkpoint.EntrySink;
import java.io.IOException;
import java.util.List;

/**
 * A consistent snapshot of a shard's entries that stays unchanged while the replica continues to apply writes. Not
 * thread-safe.
 */
public interface CapturedState extends AutoCloseable {

    /** Returns the slots that the shard owned when the state was captured. The state has no entries of other slots. */
    List<SlotRange> slots();

    /** Returns the largest timestamp in the shard's log when the state was captured, in milliseconds since 1970. */
    long logTimeMillis();

    /**
     * Passes a bounded number of further entries to {@code sink}. An entry that is modified during the iteration may be
     * passed twice with the same contents.
     *
     * @return whether more entries remain
     * @throws IOException if the captured state could not be preserved; the message gives the reason
     */
    boolean step(EntrySink sink) throws IOException;

    /**
     * Returns whether the state is a snapshot on disk. Such a state may stay open for a long time, does not hold up
     * checkpoints, and supports {@link #rewind}.
     */
    default boolean isOnDisk() {
        return false;
    }

    /** Makes {@link #step} pass the same entries again, in the same order. */
    default void rewind() {
        throw new IllegalStateException("a state in memory can be read only once");
    }

    /** Releases the captured state. May be called from any thread. Idempotent. */
    @Override
    void close();
}
