package io.elastickv.samples;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;

/**
 * Generates load on a set of keys and records throughput and latency. In closed-loop mode, a fixed number of operations
 * is in flight, and each completed operation starts the next. Thread-safe.
 */
final class Storm {

    private static final int VALUE_BYTES = 100;
    /** The number of latency buckets. The buckets start at one microsecond and grow by a factor of 2^(1/4). */
    private static final int STEPS = 140;

    /** Chooses the index of the key for the next operation. */
    interface Choice {
        int next(SplittableRandom random);
    }

    /**
     * The results for a time interval.
     *
     * @param opsPerSecond the rate of successful operations
     * @param p50Millis the median latency of successful operations
     * @param p99Millis the 99th percentile of their latency
     * @param maxMillis their maximum latency
     * @param failed the number of failed operations
     */
    record Span(double opsPerSecond, double p50Millis, double p99Millis, double maxMillis, long failed) {}

    private final List<AsyncKeyValueStore> stores;
    private final Bytes[] keys;
    private final Choice choice;
    private final double reads;
    private final Bytes value = Bytes.utf8("v".repeat(VALUE_BYTES));
    private final AtomicInteger wanted = new AtomicInteger();
    private final AtomicInteger running = new AtomicInteger();
    private final AtomicLongArray latencies = new AtomicLongArray(STEPS);
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong started = new AtomicLong();

    /**
     * Creates a load generator without starting it.
     *
     * @param stores the stores over which the operations are spread
     * @param reads the fraction of operations that are reads, from 0 to 1
     */
    Storm(List<AsyncKeyValueStore> stores, Bytes[] keys, Choice choice, double reads) {
        this.stores = List.copyOf(stores);
        this.keys = keys.clone();
        this.choice = choice;
        this.reads = reads;
    }

    /** Returns {@code count} keys whose slots match the predicate. */
    static Bytes[] keysIn(IntPredicate slots, int count) {
        return LongStream.iterate(0, i -> i + 1)
                .mapToObj(i -> Bytes.utf8("storm-" + i))
                .filter(key -> slots.test(KeySlot.of(key)))
                .limit(count)
                .toArray(Bytes[]::new);
    }

    /** Returns {@code count} keys that share a hash tag and therefore all belong to the given slot. */
    static Bytes[] keysOfOneSlot(int slot, int count) {
        String tag = LongStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "{t" + i + "}")
                .filter(candidate -> KeySlot.of(Bytes.utf8(candidate)) == slot)
                .findFirst()
                .orElseThrow();
        return LongStream.range(0, count).mapToObj(i -> Bytes.utf8(tag + i)).toArray(Bytes[]::new);
    }

    /** Returns a choice that picks all keys with equal probability. */
    static Choice uniform(int keys) {
        return random -> random.nextInt(keys);
    }

    /** Returns a key distribution that follows Zipf's law: the probability of key n is proportional to 1/n^exponent. */
    static Choice zipf(int keys, double exponent) {
        double[] sums = new double[keys];
        double sum = 0;
        for (int i = 0; i < keys; i++) {
            sum += 1 / Math.pow(i + 1, exponent);
            sums[i] = sum;
        }
        double total = sum;
        return random -> {
            int at = Arrays.binarySearch(sums, random.nextDouble() * total);
            return Math.min(keys - 1, at < 0 ? -at - 1 : at + 1);
        };
    }

    /**
     * Returns a key distribution with a hot group of keys. The hot group consists of the keys 0 to {@code first - 1},
     * and receives the fraction {@code part} of the operations. The other keys receive the rest.
     */
    static Choice partly(double part, int first, int all) {
        return random -> random.nextDouble() < part ? random.nextInt(first) : first + random.nextInt(all - first);
    }

    /** Keeps {@code count} operations in flight from now on. A count of 0 stops the load. */
    void outstanding(int count) {
        wanted.set(count);
        for (int present = running.get(); present < wanted.get(); present = running.get()) {
            if (running.compareAndSet(present, present + 1)) {
                next(new SplittableRandom(started.incrementAndGet()));
            }
        }
    }

    /** Waits until no operation is in flight, and returns false on timeout. Call {@code outstanding(0)} first. */
    boolean awaitEnd(long millis) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (running.get() > 0 && System.nanoTime() - end < 0) {
            TimeUnit.MILLISECONDS.sleep(5);
        }
        return running.get() == 0;
    }

    private void next(SplittableRandom random) {
        int present = running.get();
        if (present <= wanted.get()) {
            operate(random, () -> next(random));
        } else if (!running.compareAndSet(present, present - 1)) {
            next(random);
        }
    }

    /**
     * Starts {@code count} operations without waiting for earlier operations. This produces an open-loop load, like
     * that of independent users.
     */
    void start(int count, SplittableRandom random) {
        for (int i = 0; i < count; i++) {
            running.incrementAndGet();
            operate(random, running::decrementAndGet);
        }
    }

    private void operate(SplittableRandom random, Runnable then) {
        long startNanos = System.nanoTime();
        AsyncKeyValueStore store = stores.get(random.nextInt(stores.size()));
        Bytes key = keys[choice.next(random)];
        CompletableFuture<?> operation;
        try {
            operation = random.nextDouble() < reads ? store.get(key) : store.put(key, value);
        } catch (RuntimeException e) {
            operation = CompletableFuture.failedFuture(e);
        }
        // Continue asynchronously, so that operations that complete immediately do not grow the stack.
        CompletableFuture<?> _ = operation.whenCompleteAsync((result, failure) -> {
            if (failure == null) {
                latencies.incrementAndGet(step(System.nanoTime() - startNanos));
            } else {
                failed.incrementAndGet();
            }
            then.run();
        });
    }

    /** Writes every key once. */
    void fill() {
        withEachKey((store, key) -> store.put(key, value));
    }

    /** Deletes every key. */
    void clear() {
        withEachKey(AsyncKeyValueStore::delete);
    }

    private void withEachKey(BiFunction<AsyncKeyValueStore, Bytes, CompletableFuture<?>> operation) {
        int batch = 128;
        for (int from = 0; from < keys.length; from += batch) {
            List<CompletableFuture<?>> writes = new ArrayList<>(batch);
            for (int i = from; i < Math.min(keys.length, from + batch); i++) {
                writes.add(operation.apply(stores.get(i % stores.size()), keys[i]));
            }
            CompletableFuture.allOf(writes.toArray(new CompletableFuture<?>[0])).join();
        }
    }

    /** Returns the number of operations that have failed so far. */
    long failed() {
        return failed.get();
    }

    /** Returns a snapshot of the counters, for comparison with a later snapshot. */
    Counts counts() {
        long[] now = new long[STEPS];
        Arrays.setAll(now, latencies::get);
        return new Counts(now, failed.get(), System.nanoTime());
    }

    /** A snapshot of the counters. */
    @SuppressWarnings("ArrayRecordComponent") // Counts are never compared.
    record Counts(long[] latencies, long failed, long nanos) {

        /** Returns the results for the interval from this snapshot to {@code later}. */
        Span until(Counts later) {
            long[] between = new long[STEPS];
            long count = 0;
            int last = 0;
            for (int i = 0; i < STEPS; i++) {
                between[i] = later.latencies[i] - latencies[i];
                count += between[i];
                last = between[i] > 0 ? i : last;
            }
            double seconds = Math.max(1e-9, (later.nanos - nanos) / 1e9);
            return new Span(
                    count / seconds,
                    quantile(between, count, 0.5),
                    quantile(between, count, 0.99),
                    count == 0 ? 0 : millis(last),
                    later.failed - failed);
        }

        private static double quantile(long[] counts, long total, double part) {
            long rank = (long) Math.ceil(total * part);
            long sum = 0;
            for (int i = 0; i < counts.length; i++) {
                sum += counts[i];
                if (sum >= rank && sum > 0) {
                    return millis(i);
                }
            }
            return 0;
        }
    }

    static int step(long nanos) {
        double micros = Math.max(1, nanos / 1e3);
        return Math.min(STEPS - 1, (int) (4 * Math.log(micros) / Math.log(2)));
    }

    /** Returns the upper bound of a latency bucket in milliseconds. */
    static double millis(int step) {
        return Math.pow(2, (step + 1) / 4.0) / 1e3;
    }
}
