package io.elastickv.benchmarks;

import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Compares two workloads by running them alternately, so that other activity on the machine affects both equally. */
final class Turns {
    private final Duration warmup;
    private final Duration window;
    private final int rounds;
    private long failed;

    Turns(Duration warmup, Duration window, int rounds) {
        this.warmup = warmup;
        this.window = window;
        this.rounds = rounds;
    }

    /**
     * Runs the workloads {@code measured} and {@code baseline} once per round. Prints the median operations per second
     * of each workload, and the median of the per-round ratios between the two.
     */
    void compare(String what, Supplier<ClosedLoop> measured, Supplier<ClosedLoop> baseline)
            throws InterruptedException {
        rate(measured, warmup);
        rate(baseline, warmup);
        double[] rates = new double[rounds];
        double[] baselines = new double[rounds];
        double[] ratios = new double[rounds];
        for (int i = 0; i < rounds; i++) {
            rates[i] = rate(measured, window);
            baselines[i] = rate(baseline, window);
            ratios[i] = rates[i] / baselines[i];
        }
        Stream.of(rates, baselines, ratios).forEach(Arrays::sort);
        System.out.printf(
                Locale.ROOT,
                "%s: %,.0f against %,.0f a second, ratio %.2f (%.2f to %.2f)%n",
                what,
                rates[rounds / 2],
                baselines[rounds / 2],
                ratios[rounds / 2],
                ratios[0],
                ratios[rounds - 1]);
    }

    private double rate(Supplier<ClosedLoop> load, Duration duration) throws InterruptedException {
        ClosedLoop loop = load.get();
        long startNanos = System.nanoTime();
        TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        double rate = loop.succeeded() * 1e9 / (System.nanoTime() - startNanos);
        loop.stop();
        failed += PutLoad.report(loop, loop.awaitEnd(30, TimeUnit.SECONDS));
        return rate;
    }

    /** Returns the number of operations that have failed. */
    long failed() {
        return failed;
    }
}
