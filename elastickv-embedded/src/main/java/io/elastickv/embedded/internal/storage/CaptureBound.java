package io.elastickv.embedded.internal.storage;

/**
 * The memory that a snapshot may use for the old versions of entries that change while the snapshot is open. A snapshot
 * that needs more memory fails, and the limit doubles for the next snapshot, up to a maximum. Without the doubling,
 * every checkpoint of a busy shard could fail, and the shard's log would grow forever. Thread-safe.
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
