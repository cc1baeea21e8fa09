package io.elastickv.cli.internal.redis;

import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Keeps the threads of a copy from reading more large keys at the same time than the heap can hold. Thread-safe. */
final class MemoryBudget {

    private final int totalKibibytes = (int) Math.min(Runtime.getRuntime().maxMemory() / 6 / 1024, 1 << 20);
    private final Semaphore free = new Semaphore(totalKibibytes, true);

    /** Waits until no other thread holds large data. The caller must not hold a part of the budget. */
    void acquireAll() {
        free.acquireUninterruptibly(totalKibibytes);
    }

    void releaseAll() {
        free.release(totalKibibytes);
    }

    /** Runs work once its bytes fit into the budget. Work that exceeds the whole budget runs alone. */
    <T> T spend(long bytes, Supplier<T> work) {
        int kibibytes = (int) Math.min(bytes >> 10, totalKibibytes);
        if (kibibytes == 0) {
            return work.get();
        }
        free.acquireUninterruptibly(kibibytes);
        try {
            return work.get();
        } finally {
            free.release(kibibytes);
        }
    }
}
