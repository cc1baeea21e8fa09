package io.elastickv.embedded.internal.common;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The clock, the randomness and the threads of a process. A node takes all of these from its environment, and blocks
 * only through the environment, so that the simulation can run the node on virtual time (ADR 0086). This class
 * describes the real process, and the simulation overrides the methods that are not final. Thread-safe.
 */
public class Environment {
    public static final Environment SYSTEM = new Environment();

    /** The size of a pool that runs each task on its own thread. */
    public static final int UNBOUNDED = Integer.MAX_VALUE;

    private static final long KEEP_ALIVE_SECONDS = 10;

    private final SecureRandom secureRandom = new SecureRandom();

    protected Environment() {}

    /** Returns the time of the monotonic clock. */
    public long nanoTime() {
        return System.nanoTime();
    }

    /** Returns the time of the wall clock, in milliseconds since 1970. */
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    /** Returns a random generator for delays and sampling. Only the calling thread may use the generator. */
    public RandomGenerator random() {
        return ThreadLocalRandom.current();
    }

    /** Returns a generator for secrets, and for identifiers that must differ from those of all other processes. */
    public RandomGenerator secureRandom() {
        return secureRandom;
    }

    /** Creates a pool whose idle threads end. The threads' names are {@code name} with a number. */
    public ExecutorService newPool(String name, int threads) {
        boolean unbounded = threads == UNBOUNDED;
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                unbounded ? 0 : threads,
                threads,
                KEEP_ALIVE_SECONDS,
                TimeUnit.SECONDS,
                unbounded ? new SynchronousQueue<>() : new LinkedBlockingQueue<>(),
                daemons(name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Creates a timer with one thread, which exists only while tasks are pending. */
    public ScheduledExecutorService newTimer(String name) {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, daemons(name));
        timer.setKeepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }

    /** Runs a task on a new thread. */
    public void startThread(String name, Runnable task) {
        daemons(name).newThread(task).start();
    }

    /** Creates a blocking queue for one consumer thread, which may wait only in {@code take}. */
    public BlockingQueue<Runnable> newQueue() {
        return new LinkedBlockingQueue<>();
    }

    /** Waits like {@link CompletableFuture#get(long, TimeUnit)}. */
    public <T extends @Nullable Object> T get(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        return future.get(nanos, TimeUnit.NANOSECONDS);
    }

    /** Waits like {@link CompletableFuture#join}. */
    public <T extends @Nullable Object> T join(CompletableFuture<T> future) {
        return future.join();
    }

    /** Waits like {@link LockSupport#parkNanos(long)}, which may return early. */
    public void park(long nanos) {
        LockSupport.parkNanos(nanos);
    }

    /** Waits like {@link Thread#sleep(long)}. */
    public void sleep(long millis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(millis);
    }

    /**
     * Returns the given component of a node, or a replacement for that component. A real process returns {@code part}
     * itself. The simulation observes the part, lowers its limits, or adds faults. Called only while a node or a
     * replica is assembled.
     */
    public <T> T adapt(Class<T> type, T part) {
        return part;
    }

    /** Sleeps between two polls. Returns false if the thread is interrupted, and leaves the interrupt flag set. */
    public final boolean pause(long millis) {
        try {
            sleep(millis);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Pauses before another attempt. Returns false if the deadline has passed or the thread is interrupted. */
    public final boolean awaitRetry(Backoff backoff, long deadlineNanos) {
        return nanoTime() - deadlineNanos < 0 && pause(backoff.firstMillis());
    }

    /** Returns whether the future succeeds in time. An interrupt ends the wait, and leaves the interrupt flag set. */
    public final boolean await(CompletableFuture<?> future, long nanos) {
        try {
            get(future.thenApply(result -> true), nanos);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    /** Returns {@code bytes} bytes of {@link #secureRandom} as hexadecimal digits. */
    public final String randomHex(int bytes) {
        byte[] random = new byte[bytes];
        secureRandom().nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    /** Returns a factory of daemon threads, whose names are {@code name} with a number. */
    public static ThreadFactory daemons(String name) {
        return Thread.ofPlatform().daemon().name(name + "-", 0).factory();
    }
}
