package io.elastickv.embedded.internal.storage;

/**
 * How many bytes of changed entries a capture may hold. A capture that needed more fails, and lets the next one have
 * twice as much, up to a limit: if more is written than the pass over the state keeps up with, it would otherwise fail
 * for ever, and the log grow. Thread-safe.
 */
public final class CaptureBound {

    private final long most;
    private volatile long bytes;

    /** A bound of {@code bytes} that grows up to {@code most}. */
    public CaptureBound(long bytes, long most) {
        this.bytes = bytes;
        this.most = Math.max(bytes, most);
    }

    /** What a capture that begins now may hold. */
    public long bytes() {
        return bytes;
    }

    /** A capture with this bound has needed more. */
    void exceeded(long bound) {
        bytes = Math.max(bytes, Math.min(2 * bound, most));
    }
}
