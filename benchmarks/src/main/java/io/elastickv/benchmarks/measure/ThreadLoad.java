package io.elastickv.benchmarks.measure;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;

/** A load in which each of a fixed number of threads repeats a blocking call. */
public final class ThreadLoad implements Load {
    private static final long STACK_BYTES = 256 << 10;
    private static final long MAX_RAMP_UP_SECONDS = 2;

    private final List<Thread> threads = new ArrayList<>();
    private final CountDownLatch firstCalls;
    private final LongAdder succeeded = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final Set<Class<?>> reported = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /** Starts {@code count} threads. Each thread passes its number, starting at 0, to {@code call}. */
    public ThreadLoad(int count, IntConsumer call) {
        firstCalls = new CountDownLatch(count);
        for (int i = 0; i < count; i++) {
            int number = i;
            Thread thread = new Thread(null, () -> repeat(number, call), "benchmark-caller-" + i, STACK_BYTES);
            thread.setDaemon(true);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
    }

    private void repeat(int number, IntConsumer call) {
        callOnce(number, call);
        firstCalls.countDown();
        while (!stopped) {
            callOnce(number, call);
        }
    }

    private void callOnce(int number, IntConsumer call) {
        try {
            call.accept(number);
            succeeded.increment();
        } catch (RuntimeException e) {
            failed.increment();
            if (reported.add(e.getClass())) {
                System.out.println("first " + e.getClass().getSimpleName() + ": " + e.getMessage());
            }
        }
    }

    /** Waits until every thread has completed a call. The wait is bounded, because threads may starve. */
    @Override
    public void awaitSteady() throws InterruptedException {
        var _ = firstCalls.await(MAX_RAMP_UP_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public long succeeded() {
        return succeeded.sum();
    }

    /** {@inheritDoc} A call that is still in flight after a minute counts as failed. */
    @Override
    public long stopAndCountFailed() throws InterruptedException {
        stopped = true;
        long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        for (Thread thread : threads) {
            TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNanos - System.nanoTime());
        }
        return failed.sum() + threads.stream().filter(Thread::isAlive).count();
    }
}
