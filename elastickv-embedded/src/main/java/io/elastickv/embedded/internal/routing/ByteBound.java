package io.elastickv.embedded.internal.routing;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the number of bytes that are held in memory at the same time. A reservation of any size succeeds if no other
 * bytes are reserved. This class is thread-safe.
 */
final class ByteBound {

    private final long maxBytes;
    private final AtomicLong held = new AtomicLong();

    ByteBound(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Reserves the given number of bytes if they fit, and returns whether they did. The caller must release a
     * successful reservation later.
     */
    boolean take(int bytes) {
        long total = held.addAndGet(bytes);
        if (total > maxBytes && total > bytes) {
            held.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    void giveBack(int bytes) {
        held.addAndGet(-bytes);
    }

    /** Returns the number of bytes that are currently reserved. */
    long held() {
        return held.get();
    }
}
