package io.elastickv.embedded.internal.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs callbacks on an executor, one task for as many as are waiting: an event loop that completes hundreds of
 * operations in one iteration wakes the executor once. While one task is busy with slow callbacks, what comes later is
 * given to another thread of the executor; and so is, by {@link #help}, what the task has taken already, as a callback
 * may wait for one that is behind it. Thread-safe.
 */
public final class CallbackBatcher implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackBatcher.class);
    private static final int MAX_PER_TASK = 1024;

    private final Executor executor;
    private final MpscUnboundedAtomicArrayQueue<Runnable> queue = new MpscUnboundedAtomicArrayQueue<>(256);
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Set<Taken> running = ConcurrentHashMap.newKeySet();

    /** Set for threads that call {@link #flush}. */
    private final ThreadLocal<@Nullable Boolean> batching = new ThreadLocal<>();

    /** What one task has taken. Normally it alone runs all of it. */
    private static final class Taken implements Runnable {
        private final List<Runnable> callbacks;
        private final AtomicInteger next = new AtomicInteger();
        /** Where it was when {@link #help} last looked. */
        private int seen = -1;

        Taken(List<Runnable> callbacks) {
            this.callbacks = callbacks;
        }

        @Override
        public void run() {
            for (int i = next.getAndIncrement(); i < callbacks.size(); i = next.getAndIncrement()) {
                try {
                    callbacks.get(i).run();
                } catch (RuntimeException | Error e) {
                    LOG.error("a completion callback threw an exception", e);
                }
            }
        }
    }

    /** A batcher on {@code executor}, which refuses only if there is no thread to be had. */
    public CallbackBatcher(Executor executor) {
        this.executor = executor;
    }

    /** Runs {@code callback}, soon. */
    public void add(Runnable callback) {
        queue.offer(callback);
        if (batching.get() == null) {
            schedule();
        }
    }

    /**
     * What this thread adds waits for its next {@link #flush} from now on: for event loops, whose other work must not
     * wait while the threads of the callers take the processor.
     */
    public void batchThoseOfThisThread() {
        batching.set(true);
    }

    /** Runs what waits, soon. */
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
                // Not here: this thread may be an event loop, which no callback may block.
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
        // Only now may another thread take what comes later, so that the queue always has a single consumer.
        scheduled.set(false);
        if (!queue.isEmpty()) {
            schedule();
        }
        Taken taken = new Taken(callbacks);
        if (callbacks.size() > 1) {
            running.add(taken);
        }
        try {
            taken.run();
        } finally {
            running.remove(taken);
        }
    }

    /**
     * Gives to other threads what waits behind a callback that has not ended since the last call, and what found no
     * thread. To be called every now and then, by one thread at a time.
     */
    public void help() {
        for (Taken taken : running) {
            int next = taken.next.get();
            if (next == taken.seen && next < taken.callbacks.size()) {
                try {
                    executor.execute(taken);
                } catch (RuntimeException | Error e) {
                    LOG.debug("callbacks are queued behind a slow callback, and the executor has no extra thread", e);
                }
            }
            taken.seen = next;
        }
        flush();
    }
}
