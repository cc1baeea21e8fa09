package io.elastickv.redis.internal.memory;

import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the memory that the replies of all clients occupy, both the unread replies and those that {@link WorkMemory}
 * is building. If the total exceeds the limit, the clients that have waited longest without taking a reply are
 * disconnected. Thread-safe.
 *
 * <p>Many replies can share one array, for example if several clients read the same key. A large array therefore counts
 * only once. Otherwise, clients would be disconnected although their replies occupy almost no memory.
 */
public final class ReplyMemory {

    /** The size from which a reply is counted on its own, and from which a shared array counts only once. */
    public static final int LARGE_BYTES = 16 * 1024;

    /**
     * The instance that the adapters of this JVM share. Values are copied on their way, so half of the heap is too
     * much.
     */
    public static final ReplyMemory HEAP = new ReplyMemory(HeapBudget.HEAP_BYTES / 3, System::nanoTime);

    /** How long a client may take to read a reply before {@link #whenRoomFor} no longer waits for the client. */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The unread replies of one client. The fields are guarded by the {@code ReplyMemory}. */
    public static final class Account {
        private final Runnable disconnect;
        /** The number of times that each large array occurs in the client's replies. */
        private final IdentityHashMap<byte[], Integer> arrays = new IdentityHashMap<>(2);

        private long otherBytes;
        private boolean closed;

        /** This account's part of {@link ReplyMemory#closingBytes}. */
        private long closingBytes;
        /** The time at which the account last released memory or stopped being empty. */
        private long sinceNanos;

        /** @param disconnect closes the client's connection. The action may run on any thread and must not block. */
        public Account(Runnable disconnect) {
            this.disconnect = disconnect;
        }
    }

    private record WaitingRead(long bytes, CompletableFuture<Boolean> room) {}

    /** Counts all replies: the unread ones, those being built, and those of clients that are being disconnected. */
    private final HeapAccount heap;

    private final LongSupplier nanoTime;

    /** The number of accounts that contain each large array. */
    private final IdentityHashMap<byte[], Integer> arrays = new IdentityHashMap<>();
    /** The accounts that are not empty. The first account has waited longest without releasing anything. */
    private final Set<Account> accounts = new LinkedHashSet<>();

    private final List<WaitingRead> waiting = new ArrayList<>();

    private long totalBytes;

    /** The memory of the replies that are being built, which is not part of {@link #totalBytes}. */
    private long workBytes;

    /** The replies of clients that are being disconnected, which stay on the heap until an event loop has time. */
    private long closingBytes;

    private volatile boolean scarce;

    public ReplyMemory(long maxBytes, LongSupplier nanoTime) {
        this.heap = HeapAccount.open(HeapUse.REPLIES, maxBytes);
        this.nanoTime = nanoTime;
        heap.whenExceeded(this::shrink);
    }

    private synchronized void shrink() {
        disconnectSlowest(1);
        totalChanged();
    }

    /** Returns the limit, which is below {@link #maxBytes} while the heap is short. */
    public long limit() {
        return heap.limit();
    }

    /** Returns the most memory that the heap can give to all replies. */
    long utmostBytes() {
        return heap.utmostBytes();
    }

    /** The work of a long script is mostly garbage by now, so only a part of it can be on the heap. */
    private void report() {
        heap.set(totalBytes + closingBytes + Math.min(workBytes, limit()));
    }

    public long maxBytes() {
        return heap.maxBytes();
    }

    /** Returns whether more than half of the limit is in use. */
    public boolean isScarce() {
        return scarce;
    }

    /**
     * Returns a future that completes when a reply of the given size should be built. If the reply would not fit, the
     * other clients first get a short time to read replies. A burst of large reads therefore does not disconnect
     * clients that read promptly, and a client that has stopped reading delays nobody for long.
     *
     * <p>The future may complete while this object is locked, so the caller must build the reply in another task.
     */
    public synchronized CompletableFuture<Boolean> whenRoomFor(long bytes) {
        if (hasRoomFor(bytes)) {
            return CompletableFuture.completedFuture(true);
        }
        long leftNanos = closingBytes > 0
                ? GRACE_NANOS
                : GRACE_NANOS - (nanoTime.getAsLong() - accounts.iterator().next().sinceNanos);
        if (leftNanos <= 0) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> room = new CompletableFuture<>();
        waiting.add(new WaitingRead(bytes, room));
        return room.completeOnTimeout(false, leftNanos, TimeUnit.NANOSECONDS);
    }

    /** Counts a large reply until {@link #remove} is called. Returns false if the account is closed. */
    public boolean add(Account account, Reply reply) {
        change(account, reply, 1);
        synchronized (this) {
            return !account.closed;
        }
    }

    /** Returns whether another reply of the given size fits without disconnecting a client. */
    synchronized boolean fits(long bytes) {
        return totalBytes + workBytes + closingBytes + bytes <= limit();
    }

    /**
     * Counts memory for building replies, and disconnects slow readers if necessary. A negative number of bytes
     * releases memory.
     */
    synchronized void adjustWork(long bytes) {
        workBytes += bytes;
        if (bytes > 0) {
            // If a client's commands run concurrently, maxUnreadBytes does not stop the commands that have already
            // started.
            disconnectSlowest(totalBytes > limit() ? 0 : 1);
            totalChanged();
        } else {
            report();
        }
    }

    /** Unread replies can always use a quarter of the limit, so that a large command disconnects no prompt reader. */
    private void disconnectSlowest(int sparedAccounts) {
        long limit = limit();
        while (totalBytes > Math.max(limit / 4, limit - workBytes) && accounts.size() > sparedAccounts) {
            Account slowest = accounts.iterator().next();
            long before = totalBytes;
            empty(slowest);
            slowest.closingBytes = before - totalBytes;
            closingBytes += slowest.closingBytes;
            slowest.disconnect.run();
        }
    }

    /** Stops counting a large reply. */
    public void remove(Account account, Reply reply) {
        change(account, reply, -1);
    }

    /** Counts memory that no other reply shares. A negative number of bytes releases memory. */
    public void adjust(Account account, long bytes) {
        change(account, List.of(), Math.abs(bytes), Long.signum(bytes));
    }

    /** Releases everything in an account, and ignores later changes of the account. */
    public synchronized void close(Account account) {
        empty(account);
        closingBytes -= account.closingBytes;
        account.closingBytes = 0;
        totalChanged();
    }

    private void empty(Account account) {
        account.closed = true;
        account.arrays.keySet().forEach(array -> share(array, -1));
        account.arrays.clear();
        totalBytes -= account.otherBytes;
        account.otherBytes = 0;
        accounts.remove(account);
    }

    private void totalChanged() {
        report();
        scarce = totalBytes > limit() / 2;
        waiting.removeIf(read ->
                read.room().isDone() || (hasRoomFor(read.bytes()) && read.room().complete(true)));
    }

    private boolean hasRoomFor(long bytes) {
        return closingBytes == 0 && (totalBytes == 0 || totalBytes + bytes <= limit());
    }

    private void change(Account account, Reply reply, int sign) {
        List<byte[]> large = new ArrayList<>(1);
        long otherBytes = reply.weight() - collectLargeArrays(reply, large);
        change(account, large, otherBytes, sign);
    }

    private synchronized void change(Account account, List<byte[]> large, long otherBytes, int sign) {
        if (account.closed) {
            return;
        }
        for (byte[] array : large) {
            if (count(account.arrays, array, sign)) {
                share(array, sign);
            }
        }
        account.otherBytes += sign * otherBytes;
        totalBytes += sign * otherBytes;
        if (sign < 0) {
            accounts.remove(account); // The client is reading, so its account moves to the end.
        }
        if (account.otherBytes > 0 && accounts.add(account)) {
            account.sinceNanos = nanoTime.getAsLong();
        }
        // A single client is limited by maxUnreadBytes instead, so that every reply can be read on its own.
        disconnectSlowest(1);
        totalChanged();
    }

    private void share(byte[] array, int sign) {
        if (count(arrays, array, sign)) {
            totalBytes += sign * HeapLimits.ofArray(array.length);
        }
    }

    /** Adds 1 or -1 to the count of an array, and returns whether the array has entered or left the map. */
    private static boolean count(IdentityHashMap<byte[], Integer> counts, byte[] array, int sign) {
        int before = counts.getOrDefault(array, 0);
        if (before + sign == 0) {
            counts.remove(array);
            return true;
        }
        counts.put(array, before + sign);
        return before == 0;
    }

    /** Adds the large strings of a reply to a list, and returns their total length. */
    private static long collectLargeArrays(Reply reply, List<byte[]> large) {
        long bytes = 0;
        if (reply instanceof Reply.Bulk bulk && bulk.bytes().length >= LARGE_BYTES) {
            large.add(bulk.bytes());
            bytes = bulk.bytes().length;
        } else if (reply instanceof Reply.Array array) {
            for (Reply item : array.items()) {
                bytes += collectLargeArrays(item, large);
            }
        }
        return bytes;
    }
}
