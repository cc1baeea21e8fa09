package io.elastickv.embedded.internal.storage;

/**
 * The memory limit of a store snapshot. While a snapshot is open, the snapshot keeps the old version of entries that
 * change. If the old versions exceed the limit, the snapshot fails. This class is thread-safe.
 *
 * <p>Whenever a snapshot fails because of the limit, the limit doubles, up to a maximum. A fixed limit could be too low
 * for every snapshot of a busy shard. Without a snapshot the shard cannot write a checkpoint, and without a checkpoint
 * its log grows forever.
 */
public final class CaptureBound {

    private final long maxBytes;
    private volatile long bytes;

    /** Creates a limit that starts at {@code bytes} and can grow to {@code maxBytes}. */
    public CaptureBound(long bytes, long maxBytes) {
        this.bytes = bytes;
        this.maxBytes = Math.max(bytes, maxBytes);
    }

    /** Returns the limit for a snapshot that is opened now. */
    public long bytes() {
        return bytes;
    }

    /** Records that a snapshot has failed because it needed more than {@code limitBytes}. */
    public void exceeded(long limitBytes) {
        bytes = Math.max(bytes, Math.min(2 * limitBytes, maxBytes));
    }
}
