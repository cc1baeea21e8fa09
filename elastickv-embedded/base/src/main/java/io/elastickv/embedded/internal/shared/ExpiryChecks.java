package io.elastickv.embedded.internal.shared;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the background work of a node's {@link IdleExpiry} instances, first for the entries that expire soonest. No
 * check is dropped: readers wait if the checks lag, failed checks are repeated, and a closing node finishes them.
 * Thread-safe.
 */
public final class ExpiryChecks {
    private static final int MAX_IN_FLIGHT = 256;
    private static final int CHECK_BYTES = 300;
    private static final long RETRY_NANOS = 100_000_000L;

    /** The time for which a closing node waits without seeing a check end. */
    private static final long STALL_NANOS = 3_000_000_000L;

    private static final int MAX_CLOSING_ROUNDS = 7;

    /** Runs a task after a delay, and returns an action that cancels the task. */
    public interface Timer {
        Runnable after(long nanos, Runnable task);
    }

    /**
     * The facilities of the node.
     *
     * @param callbacks the executor on which the application's code may continue
     * @param givesUp whether failed checks are no longer repeated
     */
    public record Host(
            LongSupplier nanos, LongSupplier wallMillis, Timer timer, Executor callbacks, BooleanSupplier givesUp) {}

    private record Subject(Object owner, Bytes key) {}

    /** @param tried completes after the first attempt, even if the attempt has failed */
    private record Check(
            Subject subject, long number, long expiresMillis, long giveUpMillis, CompletableFuture<Boolean> tried) {}

    private record Work(Check check, Supplier<CompletableFuture<Boolean>> action) {}

    final Host host;
    private final HeapAccount memory;
    private final AtomicInteger startRequests = new AtomicInteger();

    /** The latest work for each key in {@link #fresh} or {@link #failed}, so that a key waits only once. */
    @GuardedBy("this")
    private final Map<Subject, Work> waiting = new HashMap<>();

    @GuardedBy("this")
    private final Queue<Check> fresh = new PriorityQueue<>(Comparator.comparingLong(Check::expiresMillis));

    @GuardedBy("this")
    private final Queue<Check> failed = new ArrayDeque<>();

    @GuardedBy("this")
    private int inFlight;

    @GuardedBy("this")
    private long submitted;

    /** The checks with lower numbers began before {@link #finish} was called, and {@link #owed} of them remain. */
    @GuardedBy("this")
    private long owedBelow;

    @GuardedBy("this")
    private int owed;

    @GuardedBy("this")
    private CompletableFuture<Boolean> finished = CompletableFuture.completedFuture(true);

    public ExpiryChecks(Host host) {
        this(host, HeapBudget.HEAP_BYTES / 6);
    }

    ExpiryChecks(Host host, long maxBytes) {
        this.host = host;
        this.memory = HeapAccount.open(HeapUse.REQUESTS, maxBytes);
    }

    /** Queues a check, and returns a future that completes after the first attempt. */
    CompletableFuture<Boolean> submit(
            Object owner,
            Bytes key,
            long expiresMillis,
            long giveUpMillis,
            Supplier<CompletableFuture<Boolean>> action) {
        Subject subject = new Subject(owner, key);
        Check check;
        synchronized (this) {
            Work earlier = waiting.get(subject);
            if (earlier != null) {
                check = earlier.check;
            } else if (memory.bytes() >= memory.limit()) {
                throw new OverloadedException(
                        "Too many entries are waiting for an extension of their time to idle. Retry later, and"
                                + " read fewer keys at a time.",
                        Duration.ofSeconds(1));
            } else {
                check = new Check(subject, submitted++, expiresMillis, giveUpMillis, new CompletableFuture<>());
                fresh.add(check);
                memory.add((long) CHECK_BYTES + key.length());
            }
            waiting.put(subject, new Work(check, action));
        }
        startChecks();
        return check.tried;
    }

    /** Returns whether the queue is filling up, or could take longer than the given time at a millisecond per check. */
    synchronized boolean lagsBehind(long millis) {
        return fresh.size() >= millis || memory.bytes() > memory.limit() / 4;
    }

    /** Returns a future that completes when the present checks have ended, have stalled, or have taken too long. */
    public synchronized CompletableFuture<Boolean> finish() {
        if (finished.isDone() && waiting.size() + inFlight > 0) {
            owedBelow = submitted;
            owed = waiting.size() + inFlight;
            finished = new CompletableFuture<>();
            watch(finished, Integer.MAX_VALUE, MAX_CLOSING_ROUNDS);
        }
        return finished;
    }

    private synchronized void watch(CompletableFuture<Boolean> end, int owedBefore, int rounds) {
        int left = owed;
        if (end.isDone() || left == owedBefore || rounds == 0) {
            end.complete(false);
        } else {
            host.timer.after(STALL_NANOS, () -> watch(end, left, rounds - 1));
        }
    }

    /** Starts waiting checks on one thread at a time, so that checks that end at once cause no recursion. */
    private void startChecks() {
        if (startRequests.getAndIncrement() == 0) {
            do {
                for (Work work = next(); work != null; work = next()) {
                    run(work);
                }
            } while (startRequests.decrementAndGet() > 0);
        }
    }

    private synchronized @Nullable Work next() {
        // The checks of an unavailable shard must leave room for the others.
        Queue<Check> source = failed.isEmpty() || inFlight >= MAX_IN_FLIGHT / 2 ? fresh : failed;
        if (source.isEmpty() || inFlight == MAX_IN_FLIGHT) {
            return null;
        }
        inFlight++;
        return waiting.remove(source.remove().subject);
    }

    private void run(Work work) {
        var _ = CompletableFuture.completedFuture(work.action)
                .thenCompose(Supplier::get)
                .whenComplete((extended, failure) -> {
                    if (failure != null
                            && isTemporary(failure)
                            && !host.givesUp.getAsBoolean()
                            && host.wallMillis.getAsLong() < work.check.giveUpMillis) {
                        host.timer.after(RETRY_NANOS, () -> end(work, true));
                    } else {
                        end(work, false);
                    }
                    work.check.tried.complete(true);
                });
    }

    private static boolean isTemporary(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof UnavailableException
                || cause instanceof OutcomeUnknownException
                || (cause instanceof OverloadedException && !FullNode.isRefusal(cause));
    }

    private void end(Work work, boolean repeat) {
        Check check = work.check;
        synchronized (this) {
            inFlight--;
            if (repeat && waiting.putIfAbsent(check.subject, work) == null) {
                failed.add(check);
            } else {
                memory.add((long) -CHECK_BYTES - check.subject.key.length());
                if (check.number < owedBelow && --owed == 0) {
                    finished.complete(true);
                }
            }
        }
        startChecks();
    }
}
