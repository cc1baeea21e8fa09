package io.elastickv.benchmarks.elastic;

import io.elastickv.benchmarks.measure.Workload;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures how the speed of the machine's processors changes during a benchmark. Thread-safe.
 *
 * <p>To measure the processors' speed, a daemon thread runs the same task every 100 ms. The task takes about 0.5 ms. It
 * is timed in thread CPU time, so waiting for a processor does not count. The benchmarks print the measured speed
 * beside their throughput ratios for information only, and never adjust the ratios for it.
 */
final class SpeedProbe {

    /** One run of the work, with the {@link System#nanoTime} at its end and the CPU time that it used. */
    record Sample(long atNanos, long cpuNanos) {}

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int TABLE_LENGTH = 1 << 19; // 4 MB
    private static final int STEPS = 2_000;
    private static final int HASHES_PER_STEP = 24;

    private static final AtomicBoolean STARTED = new AtomicBoolean();
    private static final Queue<Sample> SAMPLES = new ConcurrentLinkedQueue<>();

    private SpeedProbe() {}

    /** Starts the probe unless it is already running. The probe runs until the process exits. */
    static void start() {
        if (STARTED.compareAndSet(false, true)) {
            Thread thread = new Thread(SpeedProbe::run, "speed-probe");
            thread.setDaemon(true);
            thread.start();
        }
    }

    /**
     * Returns the mean processor speed between two {@link System#nanoTime} values, or NaN if the interval has no
     * samples. The speed is how often a fixed piece of work runs per CPU second, so only the ratio of two speeds is
     * meaningful.
     */
    static double meanSpeed(long fromNanos, long toNanos) {
        return meanSpeed(SAMPLES, fromNanos, toNanos);
    }

    static double meanSpeed(Collection<Sample> samples, long fromNanos, long toNanos) {
        return samples.stream()
                .filter(sample -> sample.atNanos - fromNanos >= 0 && sample.atNanos - toNanos < 0)
                .filter(sample -> sample.cpuNanos > 0) // The CPU clock of some systems is too coarse.
                .mapToDouble(sample -> 1e9 / sample.cpuNanos)
                .average()
                .orElse(Double.NaN);
    }

    private static void run() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long[] table = new long[TABLE_LENGTH];
        long hash = 1;
        // Many short runs make the JIT compiler optimize the work before the first sample.
        for (int i = 0; i < 20_000; i++) {
            hash = work(table, hash, 10);
        }
        while (true) {
            LockSupport.parkNanos(INTERVAL_NANOS);
            long before = threads.getCurrentThreadCpuTime();
            hash = work(table, hash, STEPS);
            long cpuNanos = threads.getCurrentThreadCpuTime() - before;
            SAMPLES.add(new Sample(System.nanoTime(), cpuNanos));
        }
    }

    private static long work(long[] table, long seed, int steps) {
        long hash = seed;
        for (int step = 0; step < steps; step++) {
            int index = (int) hash & (TABLE_LENGTH - 1);
            hash += table[index] + step;
            for (int i = 0; i < HASHES_PER_STEP; i++) {
                hash = Workload.mix(hash);
            }
            table[index] = hash;
        }
        return hash;
    }
}
