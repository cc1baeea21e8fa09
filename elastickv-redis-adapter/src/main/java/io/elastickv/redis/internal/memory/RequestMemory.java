package io.elastickv.redis.internal.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that the commands of all clients of an adapter occupy. Thread-safe.
 *
 * <p>Commands that are arriving or running free their memory soon, so a connection waits if they exceed their limit. A
 * connection that has many bytes of unfinished commands waits for its own commands. A large command that does not fit
 * waits before its arguments are read. One connection at a time holds the <em>turn</em> and may exceed the limit, so
 * half-received commands cannot block each other. The command that is arriving on that connection takes no room from
 * the other connections, because its client may send slowly.
 *
 * <p>Other memory is <em>kept</em> for as long as the client wants, such as a subscription or an open transaction.
 * Waiting would not help, so a command is refused if the kept memory would exceed its separate limit. One connection
 * may keep twice that limit while the others keep little.
 */
public final class RequestMemory {
    /** A connection's bytes are counted in steps of this size, so that small commands change no shared state. */
    private static final int STEP_BYTES = 8 * 1024;

    private final long maxKeptBytes;
    private final HeapAccount totalBytes;
    private final AtomicLong totalKeptBytes = new AtomicLong();

    /** The kept memory without the discount that lets one connection keep more than all connections together. */
    private final HeapAccount keptOnHeap = HeapAccount.open(HeapUse.CLIENTS, Long.MAX_VALUE);

    @GuardedBy("this")
    private final Set<Account> waiting = new LinkedHashSet<>();

    /** The connection that may exceed the limit. No connection waits while this field is null. */
    private volatile @Nullable Account turn;

    /**
     * Creates the limits of an adapter.
     *
     * @param maxBytes the limit for the commands that are arriving or running
     * @param maxKeptBytes the limit for the kept memory
     */
    public RequestMemory(long maxBytes, long maxKeptBytes) {
        this.totalBytes = HeapAccount.open(HeapUse.REQUESTS, maxBytes);
        this.maxKeptBytes = maxKeptBytes;
    }

    /** The memory of one connection. Used only on the connection's event loop. */
    public final class Account {
        private final Runnable resume;
        private long bytes;
        private long reportedBytes;
        private long keptBytes;
        private long reservations;

        /** The memory that is reserved for the command that is arriving. */
        private volatile long arrivingBytes;

        /** The reservation that the connection is waiting for, or 0 if the connection is not waiting. */
        private volatile long wantedBytes;

        private Account(Runnable resume) {
            this.resume = resume;
        }

        /** Counts an accepted command. A negative number of bytes stands for a finished command. */
        public void add(long change) {
            bytes += change;
            long rounded = bytes - bytes % STEP_BYTES;
            if (rounded != reportedBytes) {
                totalBytes.add(rounded - reportedBytes);
                reportedBytes = rounded;
                if (change < 0 && turn != null) {
                    released(this);
                }
            }
        }

        /** Returns whether the connection must not accept another command for now. */
        public boolean mustWait() {
            return wantedBytes > 0 || (reportedBytes > 0 && totalBytes.isExceeded());
        }

        /**
         * Reserves memory for the command that is arriving. If the result is false, {@link #mustWait} is true until the
         * reservation has been made, and the account then resumes its connection.
         *
         * @param commandBytes the size of the command, including the parts that were reserved before
         */
        public boolean mayReceive(long commandBytes) {
            long rounded = commandBytes - commandBytes % STEP_BYTES;
            if (rounded <= arrivingBytes) {
                return true;
            }
            reservations++;
            return reserve(this, rounded);
        }

        /** Ends the reservation of {@link #mayReceive}, because the command was accepted or will never be complete. */
        public void received() {
            if (wantedBytes > 0 || arrivingBytes > 0) {
                endReservation(this);
            }
        }

        /** Returns a number that grows whenever an arriving command asks for more memory. */
        public long reservations() {
            return reservations;
        }

        /** Returns whether memory is reserved for a command that is arriving. */
        public boolean isReceiving() {
            return arrivingBytes > 0;
        }

        /** Returns whether the connection may exceed the limit. */
        public boolean hasTurn() {
            return turn == this;
        }

        /** Returns whether any connection is waiting for memory. */
        public boolean isContended() {
            synchronized (RequestMemory.this) {
                return !waiting.isEmpty();
            }
        }

        /** Sets the memory that the connection keeps. */
        public void keep(long total) {
            if (total != keptBytes) {
                totalKeptBytes.addAndGet(sharedPart(total) - sharedPart(keptBytes));
                keptOnHeap.add(total - keptBytes);
                keptBytes = total;
            }
        }

        /** Returns whether the connection may keep more memory. The last eighth is for connections that keep little. */
        public boolean mayKeep(long more) {
            long limit = keptBytes + more <= STEP_BYTES ? maxKeptBytes : maxKeptBytes - maxKeptBytes / 8;
            return keptBytes + more <= 2 * maxKeptBytes
                    && (keptBytes + more <= STEP_BYTES || keptOnHeap.bytes() + more <= keptOnHeap.limit())
                    && totalKeptBytes.get() - sharedPart(keptBytes) + sharedPart(keptBytes + more) <= limit;
        }

        /** Returns the part of a connection's kept memory that counts in the total. Two such maximums do not fit. */
        private long sharedPart(long kept) {
            return Math.min(kept, maxKeptBytes - maxKeptBytes / 4);
        }
    }

    /**
     * Opens an account. {@code resume} continues a connection that has waited. It may run on any thread and must not
     * block.
     */
    public Account newAccount(Runnable resume) {
        return new Account(resume);
    }

    private synchronized boolean reserve(Account account, long bytes) {
        if (account.wantedBytes == 0 && tryReserve(account, bytes)) {
            return true;
        }
        account.wantedBytes = bytes;
        waiting.add(account);
        return false;
    }

    private boolean tryReserve(Account account, long bytes) {
        long more = bytes - account.arrivingBytes;
        long excess = totalBytes.bytes() + more - totalBytes.limit();
        Account holder = turn;
        if (excess > 0 && holder == null) {
            turn = account;
        } else if (holder != null && holder != account && excess > holder.arrivingBytes) {
            return false;
        }
        totalBytes.add(more);
        account.arrivingBytes = bytes;
        return true;
    }

    private synchronized void endReservation(Account account) {
        waiting.remove(account);
        totalBytes.add(-account.arrivingBytes);
        account.arrivingBytes = 0;
        account.wantedBytes = 0;
        released(account);
    }

    /** Ends the turn once its commands have finished or fit, and resumes the waiting connections that now have room. */
    private synchronized void released(Account account) {
        if (!totalBytes.isExceeded() || (turn == account && account.arrivingBytes + account.reportedBytes == 0)) {
            turn = null;
        }
        for (Iterator<Account> queue = waiting.iterator(); queue.hasNext(); ) {
            Account next = queue.next();
            if (tryReserve(next, next.wantedBytes)) {
                queue.remove();
                next.wantedBytes = 0;
                next.resume.run();
            }
        }
    }
}
