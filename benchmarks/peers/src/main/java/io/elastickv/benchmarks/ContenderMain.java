package io.elastickv.benchmarks;

import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Load;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.ThreadLoad;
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
    private static final int RISE_SECONDS = 3;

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
                    case ELASTICKV, RELEASE -> ElastickvContender.builtIn(directory);
                    case JGROUPS_RAFT -> ElastickvContender.onJGroupsRaft(directory);
                    case RHEAKV -> new RheaKvContender(BenchmarkCluster.freePorts(), directory);
                    case HAZELCAST -> new HazelcastContender(BenchmarkCluster.freePorts());
                });
        int warmup = Integer.parseInt(args[2]);
        int seconds = Integer.parseInt(args[3]);
        main.fill();
        main.measure("1 put", new ThreadLoad(1, thread -> main.putAndWait()), warmup / 2, seconds);
        main.measure("64 puts after 1", inFlight(64, main::put), RISE_SECONDS, seconds);
        main.measure("64 puts", inFlight(64, main::put), warmup / 2, seconds);
        main.measure("256 puts", inFlight(256, main::put), 1, seconds);
        main.measure("1 get", new ThreadLoad(1, thread -> main.getAndWait()), warmup / 5, seconds);
        main.measure("64 gets", inFlight(64, main::get), warmup / 5, seconds);
        main.measure("256 gets", inFlight(256, main::get), 1, seconds);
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
        return store.get(pick(3), keys[pick(KEYS)]).thenAccept(this::check);
    }

    private void putAndWait() {
        store.putAndWait(pick(3), keys[pick(KEYS)], value.clone());
    }

    private void getAndWait() {
        check(store.getAndWait(pick(3), keys[pick(KEYS)]));
    }

    private void check(byte[] found) {
        if (!Arrays.equals(found, value)) {
            throw new IllegalStateException("a get did not return what was put");
        }
    }

    private void fill() throws InterruptedException {
        ClosedLoop loop = new ClosedLoop(index -> store.put(pick(3), keys[(int) index], value), 256, KEYS);
        loop.awaitEnd(10, TimeUnit.MINUTES);
        end(loop);
    }

    private static Load inFlight(int count, Supplier<CompletableFuture<?>> operation) {
        return new ClosedLoop(index -> operation.get(), count);
    }

    private void measure(String name, Load load, int warmup, int seconds) throws InterruptedException {
        TimeUnit.SECONDS.sleep(warmup);
        long before = load.succeeded();
        long cpuBefore = ProcessUsage.cpuNanos();
        long began = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        double count = (double) (load.succeeded() - before);
        double rate = count * 1e9 / (System.nanoTime() - began);
        double cpuMicros = (ProcessUsage.cpuNanos() - cpuBefore) / 1e3 / count;
        results.add(name + "\t" + rate + "\t" + cpuMicros);
        end(load);
    }

    private static void end(Load load) throws InterruptedException {
        long failed = load.stopAndCountFailed();
        if (failed > 0) {
            throw new IllegalStateException(
                    "operations failed: " + (load instanceof ClosedLoop loop ? loop.failures() : failed));
        }
    }
}
