package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.checkpoint.CaptureFailedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A consistent snapshot of a store's entries, which one thread reads while the store continues to change. Any thread
 * may call the methods of this class.
 */
public abstract class StoreCapture implements AutoCloseable {

    private final long keys;
    private final long logTimeMillis;
    private volatile @Nullable String failure;
    private volatile boolean closed;

    protected StoreCapture(long keys, long logTimeMillis) {
        this.keys = keys;
        this.logTimeMillis = logTimeMillis;
    }

    /** Returns the entries in groups of consecutive slots, in slot order. Each group becomes one checkpoint file. */
    public abstract List<? extends CheckpointSource.Part> parts();

    /** Returns the number of entries in the snapshot. */
    public final long keys() {
        return keys;
    }

    /** Returns the store's log time at the moment of the snapshot. */
    public final long logTimeMillis() {
        return logTimeMillis;
    }

    /** Returns the reason why the snapshot has failed, or null if it has not. */
    public final @Nullable String failure() {
        return failure;
    }

    /** Makes the snapshot fail, unless it has already failed or is closed. */
    public final void fail(String why) {
        if (!isOver()) {
            failure = why;
            release();
        }
    }

    /** Returns whether the snapshot has failed or is closed. */
    public final boolean isOver() {
        return closed || failure != null;
    }

    /**
     * Confirms that all entries that were read so far belong to the snapshot.
     *
     * @throws CaptureFailedException if the snapshot has failed or was closed
     */
    public final void checkAlive() throws CaptureFailedException {
        if (isOver()) {
            throw abandoned(Objects.requireNonNullElse(failure, "the capture was closed"));
        }
    }

    protected static CaptureFailedException abandoned(String why) {
        return new CaptureFailedException("a checkpoint was abandoned: " + why);
    }

    /**
     * Returns the number of bytes that this snapshot uses to keep the old versions of entries that changed after the
     * snapshot was opened.
     */
    public long heldBytes() {
        return 0;
    }

    /** Releases the snapshot. Idempotent. */
    @Override
    public final void close() {
        closed = true;
        release();
    }

    /** Frees the resources of a snapshot that is over. May be called more than once. */
    protected abstract void release();
}
