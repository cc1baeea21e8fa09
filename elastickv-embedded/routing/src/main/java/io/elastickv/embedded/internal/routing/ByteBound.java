package io.elastickv.embedded.internal.routing;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the number of bytes that are held in memory at the same time. A reservation of any size succeeds if no other
 * bytes are reserved. This class is thread-safe.
 */
public final class ByteBound {

    private final long maxBytes;
    private final AtomicLong held = new AtomicLong();

    public ByteBound(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Tries to reserve the given number of bytes, and returns false if the bytes do not fit. After a successful
     * reservation, the caller must release the bytes later.
     */
    public boolean take(int bytes) {
        long total = held.addAndGet(bytes);
        if (total > maxBytes && total > bytes) {
            held.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    /** Reserves the given number of bytes even if they do not fit. */
    void takeEvenIfOver(int bytes) {
        held.addAndGet(bytes);
    }

    long held() {
        return held.get();
    }

    public void giveBack(int bytes) {
        held.addAndGet(-bytes);
    }
}
