package io.elastickv.benchmarks;

import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.Workload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Measures one store in a separate JVM on behalf of {@link PeersMain}. */
final class ContenderMain {

    /**
     * The results file in the run's directory. Each line has the name of a load, its operations per second and the CPU
     * microseconds per operation.
     */
    static final String RESULTS = "results.tsv";

    private static final int KEYS = 100_000;
    private static final int VALUE_BYTES = 100;
    private static final List<Integer> OUTSTANDING = List.of(256, 64);

    private final Contender store;
    private final byte[][] keys = new byte[KEYS][];
    private final byte[] value = Workload.value(0, VALUE_BYTES).toByteArray();
    private final List<String> results = new ArrayList<>();

    private ContenderMain(Contender store) {
        this.store = store;
        Arrays.setAll(keys, i -> Workload.key(i).toByteArray());
    }

    /**
     * Runs the measurement. The arguments are the store, the directory, the warm-up seconds and the seconds per
     * measurement.
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        // Halt on failure, because the stores have threads that would keep the JVM alive.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        Path directory = Path.of(args[1]);
        ContenderMain main = new ContenderMain(
                switch (PeersMain.Store.valueOf(args[0])) {
                    case ELASTICKV -> ElastickvContender.builtIn(directory);
                    case JGROUPS_RAFT -> ElastickvContender.onJGroupsRaft(directory);
                    case RHEAKV -> new RheaKvContender(BenchmarkCluster.freePorts(), directory);
                    case HAZELCAST -> new HazelcastContender(BenchmarkCluster.freePorts());
                });
        int warmup = Integer.parseInt(args[2]);
        int seconds = Integer.parseInt(args[3]);
        main.fill();
        main.measure("put", main::put, warmup, seconds);
        main.measure("get", main::get, warmup / 5, seconds);
        Files.write(directory.resolve(RESULTS), main.results);
        Runtime.getRuntime().halt(0);
    }

    private static int pick(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    private CompletableFuture<?> put() {
        return store.put(pick(3), keys[pick(KEYS)], value.clone());
    }

    private CompletableFuture<?> get() {
        return store.get(pick(3), keys[pick(KEYS)]).thenAccept(found -> {
            if (!Arrays.equals(found, value)) {
                throw new IllegalStateException("a get did not return what was put");
            }
        });
    }

    private void fill() throws InterruptedException {
        ClosedLoop loop = new ClosedLoop(index -> store.put(pick(3), keys[(int) index], value), 256, KEYS);
        loop.awaitEnd(10, TimeUnit.MINUTES);
        end(loop);
    }

    private void measure(String name, Supplier<CompletableFuture<?>> operation, int warmup, int seconds)
            throws InterruptedException {
        int wait = warmup;
        for (int outstanding : OUTSTANDING) {
            ClosedLoop loop = new ClosedLoop(index -> operation.get(), outstanding, Long.MAX_VALUE);
            TimeUnit.SECONDS.sleep(wait);
            wait = 1;
            long before = loop.succeeded();
            long cpuBefore = ProcessUsage.cpuNanos();
            long began = System.nanoTime();
            TimeUnit.SECONDS.sleep(seconds);
            double count = (double) (loop.succeeded() - before);
            double rate = count * 1e9 / (System.nanoTime() - began);
            double cpuMicros = (ProcessUsage.cpuNanos() - cpuBefore) / 1e3 / count;
            results.add(name + ", " + outstanding + " outstanding\t" + rate + "\t" + cpuMicros);
            end(loop);
        }
    }

    private static void end(ClosedLoop loop) throws InterruptedException {
        if (loop.stopAndCountFailed() > 0) {
            throw new IllegalStateException("operations failed: " + loop.failures());
        }
    }
}
