package io.elastickv.embedded.internal.simulation;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code, such as the body of a transaction, while keeping the simulation deterministic. Each blocking task
 * has its own thread, but exactly one thread runs at a time.
 *
 * <p>The simulation's thread hands control to a task and waits. Control returns when the task ends or blocks on an
 * empty {@linkplain #newQueue queue}. Adding an element to that queue schedules a simulation event, which hands control
 * to the task again.
 */
final class CallerThreads {

    private static final Executor POOL =
            new ThreadPoolExecutor(0, Integer.MAX_VALUE, 2, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> {
                Thread thread = new Thread(task, "simulated-caller");
                thread.setDaemon(true);
                return thread;
            });

    /**
     * The real time within which a task must end or block on a simulated queue. A task that takes longer is waiting for
     * something outside the simulation. The limit is long, because CI runs the simulations at the lowest priority.
     */
    private static final long STUCK_SECONDS = 600;

    /** Unwinds the stack of a task that is still blocked when the simulation ends. */
    static final class Abandoned extends Error {
        private static final long serialVersionUID = 1;

        Abandoned() {
            super("the simulation has ended", null, false, false);
        }
    }

    private final Oracle oracle;
    private final Semaphore simulationMayRun = new Semaphore(0);
    private final Set<Caller> unfinished = new LinkedHashSet<>();
    private @Nullable Caller running;
    private boolean closed;

    CallerThreads(Oracle oracle) {
        this.oracle = oracle;
    }

    /** Runs the task until it ends or blocks. Only the simulation's thread may call this method. */
    void start(Runnable task) {
        Caller caller = new Caller(task);
        unfinished.add(caller);
        running = caller;
        POOL.execute(caller);
        awaitControl(caller);
    }

    private void resume(Caller caller) {
        running = caller;
        caller.mayRun.release();
        awaitControl(caller);
    }

    private void awaitControl(Caller caller) {
        try {
            if (!simulationMayRun.tryAcquire(STUCK_SECONDS, TimeUnit.SECONDS)) {
                unfinished.clear();
                Violation stuck = new Violation("determinism", "a task blocks on something other than a caller queue");
                stuck.setStackTrace(Objects.requireNonNull(caller.thread).getStackTrace());
                oracle.violated(stuck);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the simulation was interrupted", e);
        }
        running = null;
    }

    /**
     * Creates a queue on which a task can block.
     *
     * @param events runs the event that resumes the task, unless the task's process has died
     */
    BlockingQueue<Runnable> newQueue(Executor events) {
        return new CallerQueue(events);
    }

    /** Ends all tasks that are still blocked, so that their threads return to the pool. */
    void close() {
        closed = true;
        List.copyOf(unfinished).forEach(this::resume);
    }

    private final class Caller implements Runnable {
        private final Runnable task;
        private final Semaphore mayRun = new Semaphore(0);
        private volatile @Nullable Thread thread;

        Caller(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            thread = Thread.currentThread();
            LoggedErrors.reportTo(oracle);
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                if (!closed) {
                    oracle.failed("a task threw an exception", e);
                }
            } finally {
                LoggedErrors.stopReporting();
                unfinished.remove(this);
                simulationMayRun.release();
            }
        }

        void block() {
            if (!closed) {
                simulationMayRun.release();
                mayRun.acquireUninterruptibly();
            }
            if (closed) {
                LoggedErrors.stopReporting();
                throw new Abandoned();
            }
        }
    }

    private final class CallerQueue extends LinkedBlockingQueue<Runnable> {
        private static final long serialVersionUID = 1;

        private final transient Executor events;
        private transient @Nullable Caller blocked;

        CallerQueue(Executor events) {
            this.events = events;
        }

        @Override
        public boolean offer(Runnable stage) {
            Caller caller = blocked;
            blocked = null;
            if (caller != null) {
                events.execute(() -> resume(caller));
            }
            return super.offer(stage);
        }

        @Override
        public Runnable take() {
            if (isEmpty()) {
                Caller caller = running;
                if (caller == null) {
                    IllegalStateException e = new IllegalStateException("this thread must not block");
                    oracle.failed("a callback or an event loop blocked", e);
                    throw e;
                }
                blocked = caller;
                caller.block();
            }
            return remove();
        }
    }
}
