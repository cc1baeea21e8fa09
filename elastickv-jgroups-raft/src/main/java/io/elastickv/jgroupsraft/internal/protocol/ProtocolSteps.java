package io.elastickv.jgroupsraft.internal.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link Consensus} in steps, each of which handles all waiting messages and calls. The steps run either on a
 * dedicated thread or on request. The dedicated thread is never interrupted, because an interrupt would close the log's
 * files.
 *
 * <p>Any exception in a step stops the Raft protocol permanently, because the node can then no longer know what its log
 * contains.
 */
final class ProtocolSteps {

    private static final Logger LOG = LoggerFactory.getLogger(ProtocolSteps.class);

    /** Work for a step. {@code refusal} runs instead of {@code action} if the protocol has ended. */
    private record Task(Consumer<Consensus> action, Runnable refusal) {}

    private static final Task WAKE_UP = new Task(consensus -> {}, () -> {});

    private final BlockingQueue<Task> queue = new LinkedBlockingQueue<>();
    private final ReentrantLock lock = new ReentrantLock(true);
    private volatile @Nullable Consensus consensus;
    private volatile @Nullable Thread thread;
    private volatile @Nullable Throwable failure;
    private volatile boolean ended;
    private LongSupplier clock = System::nanoTime;
    private long lastStepAt;

    /** Starts to run steps. Without a thread name, steps run only in {@link #step}. */
    void start(Consensus started, LongSupplier nanoClock, @Nullable String threadName) {
        clock = nanoClock;
        lastStepAt = clock.getAsLong();
        consensus = started;
        if (threadName != null) {
            Thread created = new Thread(() -> run(started.timing.heartbeatNanos() / 2), threadName);
            created.setDaemon(true);
            thread = created;
            created.start();
        }
    }

    /** Returns the running protocol. Outside a step, only its thread-safe methods may be called. */
    @Nullable
    Consensus consensus() {
        return consensus;
    }

    @Nullable
    Throwable failure() {
        return failure;
    }

    boolean hasEnded() {
        return ended;
    }

    int queueSize() {
        return queue.size();
    }

    void submit(Consumer<Consensus> action, Runnable refusal) {
        queue.add(new Task(action, refusal));
        if (ended) {
            refuseWaiting();
        }
    }

    /** Runs one step, unless the calling thread is already in a step. */
    void step() {
        if (!lock.isHeldByCurrentThread()) {
            step(WAKE_UP);
        }
    }

    boolean isInStep() {
        return lock.isHeldByCurrentThread();
    }

    /** Runs a query while no step is running. */
    <T> T betweenSteps(Supplier<T> query) {
        lock.lock();
        try {
            return query.get();
        } finally {
            lock.unlock();
        }
    }

    /** Ends the protocol, and waits for its thread. */
    void stop() {
        lock.lock();
        try {
            end(null);
        } finally {
            lock.unlock();
        }
        Thread running = thread;
        if (running != null && !isInStep() && !running.equals(Thread.currentThread())) {
            queue.add(WAKE_UP);
            try {
                running.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void run(long tickNanos) {
        while (!ended) {
            try {
                Task first = queue.poll(tickNanos, TimeUnit.NANOSECONDS);
                step(first != null ? first : WAKE_UP);
            } catch (InterruptedException e) {
                LOG.debug("The Raft thread ignores an interrupt, and ends when its channel is closed.", e);
            }
        }
    }

    private void step(Task first) {
        List<Task> tasks = new ArrayList<>();
        tasks.add(first);
        int started = 0;
        lock.lock();
        try {
            Consensus running = consensus;
            if (running != null && !ended) {
                queue.drainTo(tasks);
                long time = clock.getAsLong();
                running.beginStep(time - lastStepAt);
                lastStepAt = time;
                while (started < tasks.size() && !ended) {
                    tasks.get(started++).action().accept(running);
                }
                if (!ended) {
                    running.finishStep();
                }
            }
        } catch (Throwable e) {
            end(e);
        } finally {
            lock.unlock();
        }
        tasks.subList(started, tasks.size()).forEach(task -> task.refusal().run());
    }

    private void end(@Nullable Throwable cause) {
        if (ended) {
            return;
        }
        failure = cause;
        ended = true;
        Consensus running = consensus;
        if (running != null) {
            try {
                running.end();
            } catch (RuntimeException e) {
                LOG.warn("Node {} could not complete its waiting requests while stopping.", running.self.name(), e);
            }
            if (cause != null) {
                LOG.error("Node {} has stopped replicating because of an error.", running.self.name(), cause);
                running.state.failed(cause);
            }
        }
        refuseWaiting();
    }

    /** Ends the protocol because of an error. Must be called in a step. */
    void fail(Throwable cause) {
        end(cause);
    }

    private void refuseWaiting() {
        for (Task task = queue.poll(); task != null; task = queue.poll()) {
            task.refusal().run();
        }
    }
}
