package io.elastickv.embedded.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.call.Call;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Scheduler;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds calls back while the gate is closed, and then starts them in their original order. The node's limits on
 * operations in flight also apply to the waiting calls. Thread-safe.
 */
public final class CallGate {
    private record Waiter(int bytes, boolean patient, Completion<?> completion, Runnable cancelTimer) {}

    private final Supplier<String> problem;

    /** The waiting calls, by the actions that start them. */
    @GuardedBy("this")
    private final Map<Runnable, Waiter> waiting = new LinkedHashMap<>();

    private final HeapAccount waitingBytes = HeapAccount.open(HeapUse.REQUESTS, Long.MAX_VALUE);

    @GuardedBy("this")
    private boolean open;

    private final AtomicBoolean releasing = new AtomicBoolean();
    private volatile boolean free;

    /** Creates a closed gate. {@code problem} supplies the message for the calls that time out at the gate. */
    public CallGate(Supplier<String> problem) {
        this.problem = problem;
    }

    /** Returns whether the gate is open and no call waits. */
    public boolean isFree() {
        return free;
    }

    public synchronized boolean hasWaitingCalls() {
        return !waiting.isEmpty();
    }

    /** Returns a call that waits for the gate to open. {@code onWait} receives the deadline if the call has to wait. */
    public <T extends @Nullable Object> Call<T> whenOpen(Call<T> call, int bytes, LongConsumer onWait) {
        return gated(call, bytes, true, onWait);
    }

    /** Returns a call that passes the closed gate too, but never overtakes a waiting call. */
    <T extends @Nullable Object> Call<T> inOrder(Call<T> call) {
        return free ? call : gated(call, 0, false, deadlineNanos -> {});
    }

    private <T extends @Nullable Object> Call<T> gated(
            Call<T> call, int bytes, boolean needsOpen, LongConsumer onWait) {
        return (requests, deadlineNanos, completion) -> requests.whenOpen(deadlineNanos, completion, () -> {
            Runnable start = () -> {
                try {
                    call.start(requests, deadlineNanos, completion);
                } catch (ElastickvException e) {
                    completion.failure(e);
                } catch (RuntimeException e) {
                    // The calls behind this one must still start.
                    completion.failure(new UnavailableException("could not start the operation: " + e, e));
                }
            };
            Runnable next;
            synchronized (this) {
                if (free || (!needsOpen && waiting.isEmpty() && !releasing.get())) {
                    next = start;
                } else if (!requests.isPatient()
                        && (waiting.size() >= requests.maxOperations()
                                || waitingBytes.bytes() >= requests.maxBytes()
                                || waitingBytes.isExceeded())) {
                    next = () -> completion.failure(new OverloadedException(problem.get(), Duration.ofMillis(100)));
                } else {
                    // The call is added first, because the scheduler of a closed node runs the timer at once.
                    waiting.put(start, new Waiter(bytes, requests.isPatient(), completion, () -> {}));
                    waitingBytes.add(bytes);
                    Scheduler timers = requests.scheduler();
                    Runnable cancel = timers.after(Math.max(0, deadlineNanos - timers.nanoTime()), () -> fail(start));
                    waiting.replace(start, new Waiter(bytes, requests.isPatient(), completion, cancel));
                    next = open ? () -> {} : () -> onWait.accept(deadlineNanos);
                }
            }
            next.run();
        });
    }

    /** Fails the waiting calls of blocking callers. */
    public synchronized void shedCallers() {
        waiting.entrySet().stream()
                .filter(entry -> entry.getValue().patient)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::fail);
    }

    private void fail(Runnable start) {
        Waiter waiter = remove(start);
        if (waiter != null) {
            waiter.completion.failure(new UnavailableException(problem.get()));
        }
    }

    private synchronized @Nullable Waiter remove(Runnable start) {
        Waiter waiter = waiting.remove(start);
        if (waiter != null) {
            waitingBytes.add(-waiter.bytes);
            waiter.cancelTimer.run();
        }
        return waiter;
    }

    /** Opens or closes the gate. After opening the gate, call {@link #release} without holding a lock. */
    public synchronized void setOpen(boolean opens) {
        open = opens;
        free = free && opens;
    }

    /** Starts the waiting calls for as long as the gate is open. */
    public void release() {
        if (releasing.compareAndSet(false, true)) {
            for (Runnable start = next(); start != null; start = next()) {
                start.run();
            }
        }
    }

    private synchronized @Nullable Runnable next() {
        if (!open || waiting.isEmpty()) {
            releasing.set(false);
            free = open;
            return null;
        }
        Runnable start = waiting.keySet().iterator().next();
        remove(start);
        return start;
    }
}
