package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.checkpoint.CaptureFailedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consistent snapshot of a store's entries, which one thread reads while the store continues to change. Any thread
 * may call the methods of this interface.
 */
public interface StoreCapture extends AutoCloseable {

    /** Returns the entries in groups of consecutive slots, in slot order. Each group becomes one checkpoint file. */
    List<? extends CheckpointSource.Part> parts();

    /** Returns the number of entries in the snapshot. */
    long keys();

    /** Returns the store's log time at the moment of the snapshot. */
    long logTimeMillis();

    /** Returns the reason why the snapshot has failed, or null if it has not. */
    @Nullable
    String failure();

    /**
     * Confirms that all entries that were read so far belong to the snapshot.
     *
     * @throws CaptureFailedException if the snapshot has failed or was closed
     */
    void checkAlive() throws CaptureFailedException;

    /**
     * Returns the number of bytes that this snapshot uses to keep the old versions of entries that changed after the
     * snapshot was opened.
     */
    long heldBytes();

    /** Releases the snapshot. Idempotent. */
    @Override
    void close();
}
