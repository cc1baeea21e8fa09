package io.elastickv.benchmarks.measure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Compares workloads by running them alternately, so that other activity on the machine affects all workloads equally.
 *
 * @param window the duration of one measurement
 */
public record Turns(Duration warmup, Duration window, int rounds) {
    /** A workload and its results. */
    public static final class Series {
        private final String name;
        private final Supplier<? extends Load> load;
        private final List<Double> rates = new ArrayList<>();
        private long succeeded;
        private long failed;

        public Series(String name, Supplier<? extends Load> load) {
            this.name = name;
            this.load = load;
        }

        /** Returns the number of operations that have succeeded, including those of the warm-up. */
        public long succeeded() {
            return succeeded;
        }

        /** Returns the number of operations that have failed, including those of the warm-up. */
        public long failed() {
            return failed;
        }

        private Samples rates() {
            Samples samples = new Samples();
            rates.forEach(samples::add);
            return samples;
        }

        /** Prints the median and the range of the per-round ratios between this workload and {@code baseline}. */
        public void printRatioTo(Series baseline) {
            Samples ratios = new Samples();
            for (int round = 0; round < rates.size(); round++) {
                ratios.add(rates.get(round) / baseline.rates.get(round));
            }
            System.out.println("  ratio of [" + name + "] to [" + baseline.name + "]: " + ratios.format("%,.2f"));
        }

        private double run(Duration duration) throws InterruptedException {
            Load running = load.get();
            running.awaitSteady();
            long before = running.succeeded();
            long startNanos = System.nanoTime();
            TimeUnit.NANOSECONDS.sleep(duration.toNanos());
            double rate = (running.succeeded() - before) * 1e9 / (System.nanoTime() - startNanos);
            failed += running.stopAndCountFailed();
            succeeded += running.succeeded();
            return rate;
        }
    }

    /** Each pass takes half of the requested warm-up time per workload. */
    private static final int MAX_WARMUP_PASSES = 10;

    /** Measures two workloads, prints their ratio, and returns the number of failed operations. */
    public long compare(String what, Supplier<? extends Load> measured, Supplier<? extends Load> baseline)
            throws InterruptedException {
        System.out.println(what);
        Series first = new Series("measured", measured);
        Series second = new Series("baseline", baseline);
        measure(List.of(first, second));
        first.printRatioTo(second);
        return first.failed + second.failed;
    }

    /** Runs each workload once per round, and prints each workload's operations per second and failures. */
    public void measure(List<Series> workloads) throws InterruptedException {
        warmUp(workloads);
        CompilerClock compiler = new CompilerClock();
        for (int round = 0; round < rounds; round++) {
            for (Series workload : workloads) {
                workload.rates.add(workload.run(window));
            }
        }
        double compiling = compiler.busyShare();
        for (Series workload : workloads) {
            System.out.println(
                    "  " + workload.name + ": " + workload.rates() + " a second, " + workload.failed + " failed");
        }
        System.out.printf(Locale.ROOT, "  the JIT compiler was busy for %.0f %% of the measurement%n", 100 * compiling);
    }

    /**
     * Alternates between the workloads, because a workload invalidates code that was compiled for the others. Continues
     * beyond the requested time while the JIT compiler is busy, because the compiler takes processor time from
     * whichever workload happens to be running.
     */
    private void warmUp(List<Series> workloads) throws InterruptedException {
        Duration half = warmup.dividedBy(2);
        for (int pass = 1; pass <= MAX_WARMUP_PASSES && !half.isZero(); pass++) {
            CompilerClock compiler = new CompilerClock();
            for (Series workload : workloads) {
                workload.run(half);
            }
            if (pass >= 2 && compiler.wasQuiet()) {
                return;
            }
        }
    }

    /** Returns turns whose warm-up lasts {@code factor} times as long. */
    public Turns withWarmupTimes(int factor) {
        return new Turns(warmup.multipliedBy(factor), window, rounds);
    }
}
