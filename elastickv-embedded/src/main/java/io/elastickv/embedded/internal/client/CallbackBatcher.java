package io.elastickv.embedded.internal.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs callbacks on an executor in batches. An event loop that completes hundreds of operations in one iteration
 * therefore wakes the executor only once.
 *
 * <p>A slow callback does not hold up new callbacks, because new callbacks run on another thread of the executor.
 * However, a callback might block while it waits for a later callback of the same batch. {@link #help} therefore hands
 * the rest of a stalled batch to another thread. This class is thread-safe.
 */
public final class CallbackBatcher implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackBatcher.class);
    private static final int MAX_PER_TASK = 1024;

    private static final int MAX_RELIEVING_THREADS = 64;

    /**
     * Holds the batch of callbacks that the current thread is running, so that {@link #beforeBlocking} can hand the
     * rest of the batch to another thread. Only the batchers created by {@link #forBlockingCallbacks} set this
     * variable.
     */
    private static final ThreadLocal<@Nullable Batch> CURRENT = new ThreadLocal<>();

    private final Executor executor;
    private final boolean relievesBlockedThreads;
    private final Semaphore relievingThreads = new Semaphore(MAX_RELIEVING_THREADS);
    private final MpscUnboundedAtomicArrayQueue<Runnable> queue = new MpscUnboundedAtomicArrayQueue<>(256);
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Set<Batch> running = ConcurrentHashMap.newKeySet();

    /** Set for the threads whose callbacks are held back until {@link #flush} is called. */
    private final ThreadLocal<@Nullable Boolean> batching = new ThreadLocal<>();

    /** The callbacks that one executor task has taken from the queue. Normally that task runs all of them. */
    private final class Batch implements Runnable {
        private final List<Runnable> callbacks;
        private final AtomicInteger next = new AtomicInteger();
        /** The value of {@code next} at the previous call of {@link #help}. */
        private int seen = -1;

        Batch(List<Runnable> callbacks) {
            this.callbacks = callbacks;
        }

        @Override
        public void run() {
            if (relievesBlockedThreads) {
                CURRENT.set(this);
            }
            for (int i = next.getAndIncrement(); i < callbacks.size(); i = next.getAndIncrement()) {
                try {
                    callbacks.get(i).run();
                } catch (RuntimeException | Error e) {
                    LOG.error("a completion callback threw an exception", e);
                }
            }
            if (relievesBlockedThreads) {
                CURRENT.remove();
            }
        }

        void relieve() {
            if (next.get() >= callbacks.size() || !relievingThreads.tryAcquire()) {
                return;
            }
            try {
                executor.execute(() -> {
                    run();
                    relievingThreads.release();
                });
            } catch (RuntimeException | Error e) {
                relievingThreads.release();
                LOG.debug("callbacks are queued behind a blocked callback, and the executor has no extra thread", e);
            }
        }
    }

    /**
     * Announces that the current thread is about to block. If the thread is running a batch of callbacks, another
     * thread takes over the rest of that batch. This method affects only the batchers created by
     * {@link #forBlockingCallbacks}.
     */
    public static void beforeBlocking() {
        Batch batch = CURRENT.get();
        if (batch != null) {
            batch.relieve();
        }
    }

    /**
     * Creates a batcher that runs callbacks on the executor. The only permitted reason for the executor to reject a
     * task is that no thread is available.
     */
    public CallbackBatcher(Executor executor) {
        this(executor, false);
    }

    private CallbackBatcher(Executor executor, boolean relievesBlockedThreads) {
        this.executor = executor;
        this.relievesBlockedThreads = relievesBlockedThreads;
    }

    /** Creates a batcher for callbacks that may call {@link #beforeBlocking}. */
    public static CallbackBatcher forBlockingCallbacks(Executor executor) {
        return new CallbackBatcher(executor, true);
    }

    /** Queues a callback to run on the executor. */
    public void add(Runnable callback) {
        queue.offer(callback);
        if (batching.get() == null) {
            schedule();
        }
    }

    /**
     * Switches the current thread to batching: from now on, the callbacks that this thread adds wait until the next
     * {@link #flush}.
     *
     * <p>Event loops use batching because each callback wakes an application thread. Without batching, the woken thread
     * could take the CPU away from the event loop in the middle of an iteration.
     */
    public void batchThoseOfThisThread() {
        batching.set(true);
    }

    /** Submits the queued callbacks to the executor. */
    public void flush() {
        if (!queue.isEmpty()) {
            schedule();
        }
    }

    private void schedule() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            try {
                executor.execute(this);
            } catch (RuntimeException | Error e) {
                // Do not run the callbacks on this thread. It may be an event loop, which a
                // callback must never block.
                scheduled.set(false);
                LOG.warn("completion callbacks are delayed because the executor could not provide a thread", e);
            }
        }
    }

    @Override
    public void run() {
        ArrayList<Runnable> callbacks = new ArrayList<>();
        Runnable next;
        while (callbacks.size() < MAX_PER_TASK && (next = queue.poll()) != null) {
            callbacks.add(next);
        }
        // Clear the flag only after polling, so that the queue never has more than one consumer.
        scheduled.set(false);
        if (!queue.isEmpty()) {
            schedule();
        }
        Batch batch = new Batch(callbacks);
        if (callbacks.size() > 1) {
            running.add(batch);
        }
        try {
            batch.run();
        } finally {
            running.remove(batch);
        }
    }

    /**
     * Restarts callbacks that are stuck. If a batch has made no progress since the previous call of this method,
     * another thread takes over the batch's remaining callbacks. Callbacks that the executor rejected for lack of a
     * thread are submitted again. Must be called periodically, by one thread at a time.
     */
    public void help() {
        for (Batch batch : running) {
            int next = batch.next.get();
            if (next == batch.seen && next < batch.callbacks.size()) {
                try {
                    executor.execute(batch);
                } catch (RuntimeException | Error e) {
                    LOG.debug("callbacks are queued behind a slow callback, and the executor has no extra thread", e);
                }
            }
            batch.seen = next;
        }
        flush();
    }
}
