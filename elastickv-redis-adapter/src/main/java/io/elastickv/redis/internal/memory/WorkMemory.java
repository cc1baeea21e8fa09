package io.elastickv.redis.internal.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.shared.CallMemory;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of the commands that are reading values or building replies. Thread-safe.
 *
 * <p>A command counts its memory in a {@link Lease} while the memory grows. All leases share a quarter of the
 * {@link ReplyMemory}. A command that finds no room there waits for the <em>turn</em>, which one command holds at a
 * time. That command may grow up to the limits of a single command or of the free heap, and never waits again, so some
 * command always makes progress.
 */
public final class WorkMemory {
    /** The instance that the adapters of this JVM share. */
    public static final WorkMemory HEAP = new WorkMemory(ReplyMemory.HEAP);

    private static final String BUSY = "other commands are using the memory for large replies; ask for less data at a"
            + " time, or increase the heap (-Xmx)";

    /** Leases grow in steps of this size. The first step is free, so that small commands change no shared state. */
    private static final int STEP_BYTES = ReplyMemory.LARGE_BYTES;

    /** Continues a command on the JDK's timer thread, because the thread that frees memory may hold locks. */
    private static final Executor UNLOCKED = CompletableFuture.delayedExecutor(0, TimeUnit.SECONDS, Runnable::run);

    /** Ends a command that has waited too long for memory. */
    public static final class Busy extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private Busy() {
            super(BUSY, null, false, false);
        }

        /** Returns the error for the client. */
        public Reply toReply() {
            return Reply.error("TRYAGAIN Overloaded: not applied: " + BUSY);
        }
    }

    private final ReplyMemory replies;

    @GuardedBy("this")
    private final Set<Lease> waiting = new LinkedHashSet<>();

    @GuardedBy("this")
    private @Nullable Lease turn;

    @GuardedBy("this")
    private long sharedBytes;

    WorkMemory(ReplyMemory replies) {
        this.replies = replies;
    }

    /** The memory of one command. */
    public final class Lease extends CallMemory {
        private final long maxBytes;
        private final Duration patience;

        @GuardedBy("this")
        private long usedBytes;

        @GuardedBy("this")
        private long reservedBytes;

        /** The part of the used bytes that earlier commands of the same transaction or script have counted. */
        @GuardedBy("this")
        private long earlierBytes;

        @GuardedBy("this")
        private boolean refused;

        @GuardedBy("this")
        private boolean closed;

        /** Completes when this lease may use the turn. Null until the lease asks for the turn. */
        private volatile @Nullable CompletableFuture<Boolean> granted;

        /** The part of the reserved bytes that was taken without the turn. Guarded by the enclosing instance. */
        private long sharedPart;

        private Lease(long maxBytes, Duration patience) {
            this.maxBytes = maxBytes;
            this.patience = patience;
        }

        @Override
        public synchronized long room() {
            return granted != null
                    ? Math.min(maxBytes, replies.utmostBytes()) - usedBytes
                    : Math.min(maxBytes - usedBytes, replies.limit() / 8);
        }

        @Override
        public synchronized void nextCommand() {
            earlierBytes = usedBytes;
        }

        @Override
        public synchronized void refuse() {
            refused = true;
        }

        @Override
        public synchronized boolean tryAdd(long bytes) {
            boolean added = (usedBytes == 0 || usedBytes + bytes <= maxBytes) && grow(bytes);
            refused |= !added;
            return added;
        }

        private synchronized boolean grow(long bytes) {
            long needed = (usedBytes + bytes) / STEP_BYTES * STEP_BYTES;
            if (closed || (needed > reservedBytes && !reserve(this, needed - reservedBytes, needed - earlierBytes))) {
                return false;
            }
            usedBytes += bytes;
            reservedBytes = needed;
            return true;
        }

        @Override
        protected void add(long bytes) {
            if (!grow(bytes)) {
                try {
                    whenAdded(bytes).join();
                } catch (CompletionException late) {
                    throw new Busy();
                }
            }
        }

        /**
         * Counts bytes as soon as there is room. The future fails with {@link OverloadedException} after the timeout.
         */
        public CompletableFuture<?> whenAdded(long bytes) {
            return grow(bytes)
                    ? CompletableFuture.completedFuture(true)
                    : (hasTurn() ? CompletableFuture.completedFuture(true) : whenTurn()).thenApply(mine -> {
                        if (!grow(bytes)) {
                            throw overloaded();
                        }
                        return true;
                    });
        }

        private boolean hasTurn() {
            synchronized (WorkMemory.this) {
                return turn == this;
            }
        }

        private CompletableFuture<Boolean> whenTurn() {
            CompletableFuture<Boolean> mine = new CompletableFuture<>();
            granted = mine;
            enqueue(this);
            return mine.completeOnTimeout(false, patience.toNanos(), TimeUnit.NANOSECONDS)
                    .thenApply(inTime -> {
                        if (!inTime) {
                            throw overloaded();
                        }
                        return true;
                    });
        }

        /** Returns whether the work has found too little room. */
        public synchronized boolean wasRefused() {
            return refused;
        }

        private synchronized void close() {
            closed = true;
            if (reservedBytes > 0 || granted != null) {
                release(this, reservedBytes);
            }
        }
    }

    /** Returns whether a value that has just been read can become a reply without displacing other replies. */
    public boolean hasRoomFor(long bytes) {
        return bytes < STEP_BYTES || replies.fits(HeapLimits.ofArray(bytes) + STEP_BYTES);
    }

    /**
     * Runs code that reports its memory to {@link CallMemory#charge}, which may block the current thread.
     *
     * @param timeout the timeout of the command, of which the wait for memory may use half
     * @throws Busy if the code was ended because it found no memory in time
     */
    public <T> T run(Duration timeout, Supplier<T> code) {
        Lease lease = new Lease(Long.MAX_VALUE, timeout.dividedBy(2));
        try {
            return lease.during(code);
        } finally {
            lease.close();
        }
    }

    /**
     * Starts asynchronous work with a lease that ends with the work. The work must not wait for another command,
     * because that command may need the turn.
     *
     * @param maxBytes the total from which {@link Lease#tryAdd} refuses even if there is room
     * @param timeout the longest wait for the turn
     */
    public <T> CompletableFuture<T> start(long maxBytes, Duration timeout, Function<Lease, CompletableFuture<T>> work) {
        Lease lease = new Lease(maxBytes, timeout);
        return CompletableFuture.completedFuture(lease)
                .thenCompose(work)
                .whenComplete((result, failure) -> lease.close());
    }

    /** Works like {@link #start}, but waits for the turn first. */
    public <T> CompletableFuture<T> startInTurn(
            long maxBytes, Duration timeout, Function<Lease, CompletableFuture<T>> work) {
        return start(maxBytes, timeout, lease -> lease.whenTurn().thenCompose(mine -> work.apply(lease)));
    }

    private static OverloadedException overloaded() {
        return new OverloadedException(BUSY, Duration.ofMillis(100));
    }

    private synchronized boolean reserve(Lease lease, long bytes, long commandBytes) {
        if (turn != lease) {
            if (sharedBytes + bytes > replies.limit() / 4 || !replies.fits(bytes)) {
                return false;
            }
            sharedBytes += bytes;
            lease.sharedPart += bytes;
        } else if (commandBytes + sharedBytes - lease.sharedPart > replies.utmostBytes()) {
            return false;
        }
        replies.adjustWork(bytes);
        return true;
    }

    private synchronized void enqueue(Lease lease) {
        waiting.add(lease);
        passTurn();
    }

    private synchronized void release(Lease lease, long bytes) {
        replies.adjustWork(-bytes);
        sharedBytes -= lease.sharedPart;
        waiting.remove(lease);
        if (turn == lease) {
            turn = null;
            passTurn();
        }
    }

    /** Gives a free turn to the first waiting command, after a moment in which clients can read their replies. */
    @GuardedBy("this")
    private void passTurn() {
        Iterator<Lease> first = waiting.iterator();
        if (turn == null && first.hasNext()) {
            Lease next = first.next();
            first.remove();
            turn = next;
            CompletableFuture<Boolean> granted = Objects.requireNonNull(next.granted);
            CompletableFuture<?> _ =
                    replies.whenRoomFor(replies.limit() / 2).thenRunAsync(() -> granted.complete(true), UNLOCKED);
        }
    }
}
