package io.elastickv.redis.internal.server;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory that the unfinished commands of all clients of an adapter occupy. Thread-safe.
 *
 * <p>While the limit is exceeded, a connection that has many bytes of unfinished commands accepts no further command.
 * Such a connection continues when its own commands have finished, so no connection ever waits for another connection.
 */
final class RequestMemory {

    /** A connection's bytes are counted in steps of this size, so that small commands change no shared state. */
    static final int STEP_BYTES = 8 * 1024;

    private final long maxBytes;
    private final AtomicLong totalBytes = new AtomicLong();

    RequestMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** The unfinished commands of one connection. Used only on the connection's event loop. */
    final class Account {
        private long bytes;
        private long reportedBytes;

        /** Counts an accepted command. A negative number of bytes stands for a finished command. */
        void add(long change) {
            bytes += change;
            long rounded = bytes - bytes % STEP_BYTES;
            if (rounded != reportedBytes) {
                totalBytes.addAndGet(rounded - reportedBytes);
                reportedBytes = rounded;
            }
        }

        /** Returns whether the connection must finish some commands before it accepts another one. */
        boolean mustWait() {
            return reportedBytes > 0 && totalBytes.get() > maxBytes;
        }
    }

    Account newAccount() {
        return new Account();
    }
}
