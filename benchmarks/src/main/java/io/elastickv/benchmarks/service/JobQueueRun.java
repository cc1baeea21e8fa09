package io.elastickv.benchmarks.service;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Transaction;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Turns.Series;
import io.elastickv.benchmarks.measure.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures a server-side function that adds a job to a queue. Each call reads seven keys and writes five of them. All
 * calls share six keys, and the seventh key holds the new job.
 *
 * <p>The function has two variants. In the first variant, the function derives the job's key from a counter of the
 * queue, so the caller cannot declare that key in advance. In the second variant, the caller chooses the job's key and
 * declares all seven keys.
 */
record JobQueueRun(Turns turns, BenchmarkCluster cluster, int valueBytes) {
    private static final int CALLERS = 16;
    private static final int PUT_KEYS = 1_000;
    private static final String FUNCTION = "add-job";
    private static final String OVERWRITING_FUNCTION = "overwrite-job";
    private static final Codec<Long> NUMBERS = Codecs.int64();
    private static final Bytes JOB = Workload.value(0, 200);
    private static final Bytes LIST = Workload.value(1, 500);

    /** The counter, two keys that are only read, and three keys that are read and written. */
    private static final List<String> SHARED_KEYS = List.of("id", "meta", "active", "wait", "marker", "events");

    private static final int FIRST_WRITTEN_LIST = 3;

    /**
     * Measures the job-queue function against plain puts, with all keys in one slot. Three workloads run:
     *
     * <ul>
     *   <li>plain puts that cycle through 1,000 keys;
     *   <li>a function that stores every job under a new key;
     *   <li>a function that cycles through 1,000 job keys, and so overwrites earlier jobs.
     * </ul>
     *
     * <p>Returns the number of operations that failed in the three workloads.
     */
    long withinSlot() throws InterruptedException {
        System.out.println("A function over 7 keys of one slot, " + CALLERS + " callers");
        register();
        String queue = "{queue}:";
        Bytes value = Workload.value(0, valueBytes);
        Bytes[] keys = Stream.of(Workload.keys(PUT_KEYS))
                .map(key -> Bytes.utf8(queue + key.toUtf8()))
                .toArray(Bytes[]::new);
        Series function = calls("function that adds new jobs", queue);
        Series puts = series("plain puts", i -> cluster.node(i).asyncStore().put(keys[(int) (i % keys.length)], value));
        String ring = "{queue}:ring:";
        List<Bytes> ringKeys = sharedKeys(ring);
        Bytes ringPrefix = Bytes.utf8(ring);
        Series overwriting = series(
                "function that overwrites 1,000 jobs in turn",
                i -> cluster.node(i).functions().transactAsync(OVERWRITING_FUNCTION, ringKeys, ringPrefix));
        turns.withWarmupTimes(2).measure(List.of(overwriting, puts, function));
        overwriting.printRatioTo(puts);
        function.printRatioTo(puts);
        return puts.failed() + countFailures(function, queue) + countFailures(overwriting, ring);
    }

    /**
     * Benchmarks a function that accesses keys in seven slots, and returns the number of failed function calls. The
     * baseline does the same work through {@code transact}. The baseline may collapse under this load, so its failures
     * are printed but not included in the result.
     *
     * @param other the cluster of another build that runs the baseline, or null to run the baseline on this build
     */
    long acrossSlots(@Nullable BenchmarkCluster other) throws InterruptedException {
        System.out.println("A function over 7 keys of different slots, " + CALLERS + " callers");
        register();
        Series derived = calls("function, 6 keys declared", "derived:");
        AtomicLong jobs = new AtomicLong();
        Series declared = series("function, 7 keys declared", i -> {
            List<Bytes> keys = new ArrayList<>(sharedKeys("declared:"));
            keys.add(Bytes.utf8("declared:" + jobs.incrementAndGet()));
            return cluster.node(i).functions().transactAsync(FUNCTION, keys, Bytes.empty());
        });
        Series contended = transactions(other, CALLERS);
        Series alone = transactions(other, 1);
        turns.measure(List.of(derived, declared, alone, contended));
        for (Series baseline : List.of(contended, alone)) {
            derived.printRatioTo(baseline);
            declared.printRatioTo(baseline);
        }
        return countFailures(derived, "derived:") + countFailures(declared, "declared:");
    }

    private Series transactions(@Nullable BenchmarkCluster other, int threads) {
        BenchmarkCluster target = other == null ? cluster : other;
        String queue = "baseline-" + threads + ":";
        List<Bytes> keys = sharedKeys(queue);
        Bytes prefix = Bytes.utf8(queue);
        return new Series(
                "transact of " + (other == null ? "this" : "the other") + " build, " + threads
                        + (threads == 1 ? " thread" : " threads"),
                () -> new ThreadLoad(
                        threads, thread -> target.node(thread).store().transact(tx -> addJob(tx, keys, prefix))));
    }

    private void register() {
        for (ElastickvNode node : cluster.nodes()) {
            node.functions().registerTransaction(FUNCTION, JobQueueRun::addJob);
            node.functions().registerTransaction(OVERWRITING_FUNCTION, JobQueueRun::overwriteJob);
        }
    }

    private Series calls(String name, String queue) {
        List<Bytes> keys = sharedKeys(queue);
        Bytes prefix = Bytes.utf8(queue);
        return series(name, i -> cluster.node(i).functions().transactAsync(FUNCTION, keys, prefix));
    }

    private static Series series(String name, LongFunction<CompletableFuture<?>> call) {
        return new Series(name, () -> new ClosedLoop(call::apply, CALLERS));
    }

    private static List<Bytes> sharedKeys(String queue) {
        return SHARED_KEYS.stream().map(name -> Bytes.utf8(queue + name)).toList();
    }

    private static Bytes addJob(Transaction tx, List<Bytes> keys, Bytes jobPrefix) {
        long id = nextId(tx, keys);
        Bytes job =
                keys.size() > SHARED_KEYS.size() ? keys.get(SHARED_KEYS.size()) : Bytes.utf8(jobPrefix.toUtf8() + id);
        if (tx.get(job).isPresent()) {
            throw new IllegalStateException("job " + id + " already exists");
        }
        return storeJob(tx, keys, job, id);
    }

    private static Bytes overwriteJob(Transaction tx, List<Bytes> keys, Bytes jobPrefix) {
        long id = nextId(tx, keys);
        Bytes job = Bytes.utf8(jobPrefix.toUtf8() + id % PUT_KEYS);
        if (tx.get(job).isPresent() != (id > PUT_KEYS)) {
            throw new IllegalStateException("job " + id + " does not replace the expected job");
        }
        return storeJob(tx, keys, job, id);
    }

    private static long nextId(Transaction tx, List<Bytes> keys) {
        long id = tx.get(keys.get(0)).map(NUMBERS::decode).orElse(0L) + 1;
        tx.put(keys.get(0), NUMBERS.encode(id));
        return id;
    }

    private static Bytes storeJob(Transaction tx, List<Bytes> keys, Bytes job, long id) {
        tx.put(job, JOB);
        for (int i = 1; i < SHARED_KEYS.size(); i++) {
            tx.get(keys.get(i));
            if (i >= FIRST_WRITTEN_LIST) {
                tx.put(keys.get(i), LIST);
            }
        }
        return NUMBERS.encode(id);
    }

    /** Returns the number of failed calls, plus one if the queue's counter disagrees with the number of calls. */
    private long countFailures(Series calls, String queue) {
        long jobs = cluster.node(0)
                .store()
                .get(sharedKeys(queue).get(0))
                .map(counter -> NUMBERS.decode(counter.value()))
                .orElse(0L);
        if (jobs >= calls.succeeded() && jobs <= calls.succeeded() + calls.failed()) {
            return calls.failed();
        }
        System.out.println("  FAILED: " + calls.succeeded() + " successful calls added " + jobs + " jobs");
        return calls.failed() + 1;
    }
}
