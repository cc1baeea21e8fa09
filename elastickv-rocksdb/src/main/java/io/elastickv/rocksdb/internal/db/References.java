package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the users of a native object, whose use after its release would crash the JVM. Starts with the owner. */
final class References {
    private final AtomicInteger count = new AtomicInteger(1);
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Runnable free;

    References(Runnable free) {
        this.free = free;
    }

    /** Adds a user, who must call {@link #release}. Throws {@link StorageException} after {@link #close}. */
    void acquire() {
        if (closed.get() || count.getAndUpdate(users -> users == 0 ? 0 : users + 1) == 0) {
            throw new StorageException("the replica's storage is closed");
        }
    }

    void release() {
        if (count.decrementAndGet() == 0) {
            free.run();
        }
    }

    /** Refuses new users, runs a last action, and removes the owner. Idempotent. */
    void close(Runnable lastAction) {
        if (!closed.getAndSet(true)) {
            lastAction.run();
            release();
        }
    }
}
