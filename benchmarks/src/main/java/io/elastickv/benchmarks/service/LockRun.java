package io.elastickv.benchmarks.service;

import io.elastickv.api.FencedLock;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.CpuClock;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Turns.Series;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Measures how the number of threads that wait for one lock affects the grants per second and the CPU usage. */
final class LockRun {
    private static final int FEW = 3;
    private static final int MANY = 1_000;

    /** An idle measurement lasts several windows, so that it includes the periodic renewals of the leases. */
    private static final int WINDOWS_PER_IDLE_MEASUREMENT = 2;

    private final Turns turns;
    private final BenchmarkCluster cluster;
    private final List<FencedLock> locks;
    private final AtomicLong lastToken = new AtomicLong();

    LockRun(Turns turns, BenchmarkCluster cluster) {
        this.turns = turns;
        this.cluster = cluster;
        this.locks = cluster.nodes().stream()
                .map(node -> node.coordination().lock("contended"))
                .toList();
    }

    /** Measures the grants per second and returns the number of failed calls. */
    long grants() throws InterruptedException {
        System.out.println("Grants of one lock");
        Series few = new Series(FEW + " threads", () -> new ThreadLoad(FEW, this::takeTurn));
        Series many = new Series(MANY + " threads", () -> new ThreadLoad(MANY, this::takeTurn));
        turns.withWarmupTimes(2).measure(List.of(few, many));
        many.printRatioTo(few);
        return few.failed() + many.failed();
    }

    /** Measures the CPU time that idle waiters add to an idle cluster, and returns the number of failed calls. */
    long idleWaiters() throws InterruptedException {
        System.out.println("Idle waiters for one lock, in percent of one processor for all " + cluster.size()
                + " nodes, without the JIT compiler");
        Samples idle = new Samples();
        Samples waiting = new Samples();
        Samples added = new Samples();
        long failed = 0;
        FencedLock held = locks.get(0);
        for (int round = 0; round < turns.rounds(); round++) {
            double without = cpuPercent();
            ThreadLoad waiters;
            double with;
            held.lock();
            try {
                waiters = new ThreadLoad(MANY, this::takeTurn);
                TimeUnit.NANOSECONDS.sleep(turns.window().toNanos());
                with = cpuPercent();
                // A waiter that got the lock or an error has not been idle.
                failed += waiters.succeeded();
            } finally {
                held.unlock();
            }
            failed += waiters.stopAndCountFailed();
            idle.add(without);
            waiting.add(with);
            added.add(with - without);
        }
        System.out.println("  idle cluster: " + idle.format("%.2f"));
        System.out.println("  with " + MANY + " waiters: " + waiting.format("%.2f") + ", " + failed + " failed");
        System.out.println("  added by the waiters: " + added.format("%.2f"));
        return failed;
    }

    private double cpuPercent() throws InterruptedException {
        return CpuClock.percentWhileSleeping(turns.window().multipliedBy(WINDOWS_PER_IDLE_MEASUREMENT));
    }

    private void takeTurn(int thread) {
        FencedLock lock = locks.get(thread % locks.size());
        lock.lock();
        try {
            long token = lock.fence().token();
            if (lastToken.getAndSet(token) >= token) {
                throw new IllegalStateException("the fencing token " + token + " is not greater than the previous one");
            }
        } finally {
            lock.unlock();
        }
    }
}
