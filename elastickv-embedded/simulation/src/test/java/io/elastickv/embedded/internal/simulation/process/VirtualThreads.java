package io.elastickv.embedded.internal.simulation.process;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.simulation.VirtualTime;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the events of a {@link VirtualTime} so that any event may block. Exactly one thread runs at a time. An event
 * that blocks keeps its thread, and another thread continues with the next events. Events that do not block thus cost
 * no context switch. An event must not block while it holds a monitor that another event needs.
 */
public final class VirtualThreads {
    /** The real time without a new event after which the simulation is considered stuck. */
    private static final long STUCK_SECONDS = Long.getLong("sim.stuckSeconds", 600);

    private static final Executor POOL = Environment.SYSTEM.newPool("simulation", Environment.UNBOUNDED);
    private static final ThreadLocal<VirtualThreads> CURRENT = new ThreadLocal<>();

    public final VirtualTime time = new VirtualTime();

    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private @Nullable Semaphore next;
    private boolean over;
    private @Nullable Throwable failure;
    private volatile @Nullable Thread running;

    /** The process whose code is running, or null while the simulation's own code runs. */
    @Nullable
    SimulatedProcess process;

    /** Returns the process that the calling thread is running, or null. */
    public static @Nullable SimulatedProcess currentProcess() {
        VirtualThreads threads = CURRENT.get();
        return threads == null ? null : threads.process;
    }

    /** Runs the simulation until {@code main} ends, and returns the first failure, or null. */
    public @Nullable Throwable run(Runnable main) {
        time.after(0, () -> {
            try {
                main.run();
            } finally {
                over = true;
            }
        });
        POOL.execute(this::runEvents);
        long events = -1;
        while (!Environment.SYSTEM.await(ended, TimeUnit.SECONDS.toNanos(STUCK_SECONDS))) {
            if (events == time.eventsRun()) {
                AssertionError stuck = new AssertionError("a thread blocks outside its environment");
                stuck.setStackTrace(Objects.requireNonNull(running).getStackTrace());
                return stuck;
            }
            events = time.eventsRun();
        }
        return failure;
    }

    /** Records a failure. Only the first failure counts. */
    public void fail(Throwable cause) {
        if (failure == null) {
            failure = cause;
        }
    }

    /** Returns the first failure, or null. */
    public @Nullable Throwable failure() {
        return failure;
    }

    public boolean hasFailed() {
        return failure != null;
    }

    private void runEvents() {
        CURRENT.set(this);
        running = Thread.currentThread();
        while (!over && next == null) {
            process = null;
            try {
                time.runNext(Long.MAX_VALUE);
            } catch (RuntimeException | Error e) {
                fail(e);
            }
            Thread.interrupted();
        }
        CURRENT.remove();
        Semaphore resumed = next;
        next = null;
        if (resumed == null) {
            ended.complete(true);
        } else {
            resumed.release();
        }
    }

    /**
     * Blocks the calling event. {@code resume} receives an action that unblocks the event. Exactly one later event must
     * run that action.
     */
    public void block(Consumer<Runnable> resume) {
        SimulatedProcess own = process;
        Semaphore turn = new Semaphore(0);
        resume.accept(() -> next = turn);
        POOL.execute(this::runEvents);
        turn.acquireUninterruptibly();
        running = Thread.currentThread();
        process = own;
    }

    /** Blocks an event that belongs to no process. */
    public void sleep(long nanos) {
        block(resume -> time.after(nanos, resume));
    }
}
