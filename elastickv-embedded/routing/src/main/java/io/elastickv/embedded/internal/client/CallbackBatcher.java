package io.elastickv.embedded.internal.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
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
 * <p>A slow callback does not hold up new callbacks, because new callbacks run on another thread of the executor. The
 * later callbacks of the same batch would have to wait, so {@link #help} <em>spreads</em> a batch that takes too long.
 * Each thread that joins such a batch first asks for the next thread, and only then runs callbacks. The batch thus gets
 * one thread for each slow callback, up to a limit, while a batch of fast callbacks ends before many threads have
 * joined. This class is thread-safe.
 */
public final class CallbackBatcher implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackBatcher.class);
    private static final int MAX_PER_TASK = 1024;

    private static final int MAX_EXTRA_THREADS = 64;
    private static final int MAX_EXTRA_THREADS_FOR_SUBSCRIBERS = 1024;

    /** The number of calls of {@link #help} for which a batcher for subscribers remembers a slow batch. */
    private static final int SLOW_SUBSCRIBER_MEMORY = 100;

    /**
     * Holds the batch of callbacks that the current thread is running, so that {@link #beforeBlocking} can hand the
     * rest of the batch to another thread. Only the batchers created by {@link #forBlockingCallbacks} set this
     * variable.
     */
    private static final ThreadLocal<@Nullable Batch> CURRENT = new ThreadLocal<>();

    private final Executor executor;
    private final boolean relievesBlockedThreads;
    private final Semaphore extraThreads;
    private final int slowBatchMemory;
    private final MpscUnboundedAtomicArrayQueue<Runnable> queue = new MpscUnboundedAtomicArrayQueue<>(256);
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Queue<Batch> running = new ConcurrentLinkedQueue<>();

    /** Set for the threads whose callbacks are held back until {@link #flush} is called. */
    private final ThreadLocal<@Nullable Boolean> batching = new ThreadLocal<>();

    /** While this count is positive, every batch is spread from its start. Only {@link #help} changes the count. */
    private volatile int spreadAtOnce;

    /** The callbacks that one executor task has taken from the queue. Normally that task runs all of them. */
    private final class Batch implements Runnable {
        private final List<Runnable> callbacks;
        private final AtomicInteger next = new AtomicInteger();

        /** Whether an extra thread has been requested to spread the batch, and has not started yet. */
        private final AtomicBoolean threadRequested = new AtomicBoolean();

        /** The value of {@code next} at the previous call of {@link #help}, or -1 before the first call. */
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
                } catch (Throwable e) { // Callbacks written in other JVM languages can throw checked exceptions.
                    LOG.error("a completion callback threw an exception", e);
                }
            }
            if (relievesBlockedThreads) {
                CURRENT.remove();
            }
        }

        boolean hasWaitingCallbacks() {
            return next.get() < callbacks.size();
        }

        /** Adds one thread. */
        void relieve() {
            if (hasWaitingCallbacks() && extraThreads.tryAcquire()) {
                addThread(this, 1);
            }
        }

        /**
         * Adds a thread that spreads the batch further.
         *
         * @param stuck whether no callback is starting any more, so that the thread may exceed the limit. The running
         *     callbacks could be waiting for a later callback of the batch.
         */
        void spread(boolean stuck) {
            if (!hasWaitingCallbacks() || !threadRequested.compareAndSet(false, true)) {
                return;
            }
            boolean withinLimit = extraThreads.tryAcquire();
            Runnable join = () -> {
                threadRequested.set(false);
                spread(false);
                run();
            };
            if (!(withinLimit || stuck) || !addThread(join, withinLimit ? 1 : 0)) {
                threadRequested.set(false);
            }
        }

        /** Returns whether the executor has accepted the work. The permits are released when the work has ended. */
        private boolean addThread(Runnable work, int permits) {
            try {
                executor.execute(() -> {
                    work.run();
                    extraThreads.release(permits);
                });
                return true;
            } catch (RuntimeException | Error e) {
                extraThreads.release(permits);
                LOG.debug("callbacks are queued behind a slow callback, and the executor has no extra thread", e);
                return false;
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
        this(executor, false, MAX_EXTRA_THREADS, 0);
    }

    private CallbackBatcher(
            Executor executor, boolean relievesBlockedThreads, int maxExtraThreads, int slowBatchMemory) {
        this.executor = executor;
        this.relievesBlockedThreads = relievesBlockedThreads;
        this.extraThreads = new Semaphore(maxExtraThreads);
        this.slowBatchMemory = slowBatchMemory;
    }

    /** Creates a batcher for callbacks that may call {@link #beforeBlocking}. */
    public static CallbackBatcher forBlockingCallbacks(Executor executor) {
        return new CallbackBatcher(executor, true, MAX_EXTRA_THREADS, 0);
    }

    /**
     * Creates a batcher for the subscribers of watches and topics. A subscriber that was slow once is probably slow
     * again, so after a slow batch this batcher spreads the following batches without waiting for {@link #help}.
     */
    public static CallbackBatcher forSubscribers(Executor executor) {
        return new CallbackBatcher(executor, false, MAX_EXTRA_THREADS_FOR_SUBSCRIBERS, SLOW_SUBSCRIBER_MEMORY);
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
        if (callbacks.size() <= 1) {
            batch.run();
            return;
        }
        running.add(batch);
        if (spreadAtOnce > 0) {
            batch.spread(false);
        }
        try {
            batch.run();
        } finally {
            running.remove(batch);
        }
    }

    /**
     * Starts callbacks that are delayed. A batch that was already running at the previous call of this method is spread
     * over more threads. Callbacks that the executor rejected for lack of a thread are submitted again. Must be called
     * periodically, by one thread at a time.
     */
    public void help() {
        boolean slow = false;
        for (Batch batch : running) {
            int next = batch.next.get();
            if (batch.seen >= 0 && batch.hasWaitingCallbacks()) {
                slow = true;
                batch.spread(next == batch.seen);
            }
            batch.seen = next;
        }
        spreadAtOnce = slow ? slowBatchMemory : Math.max(0, spreadAtOnce - 1);
        flush();
    }
}
