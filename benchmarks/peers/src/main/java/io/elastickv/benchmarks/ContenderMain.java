package io.elastickv.benchmarks;

import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Load;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.samples.LocalCluster;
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
    public static void main(String[] args) {
        ChildJvm.serve(() -> {
            ContenderMain main = new ContenderMain(start(PeersMain.Store.valueOf(args[0]), Path.of(args[1])));
            return request -> main.run(Integer.parseInt(args[2]), Integer.parseInt(args[3]));
        });
    }

    private static Contender start(PeersMain.Store store, Path directory) {
        return switch (store) {
            case ELASTICKV, RELEASE -> ElastickvContender.builtIn(directory);
            case JGROUPS_RAFT -> ElastickvContender.onJGroupsRaft(directory);
            case RHEAKV -> new RheaKvContender(LocalCluster.freePorts(3), directory);
            case HAZELCAST -> new HazelcastContender(LocalCluster.freePorts(3));
        };
    }

    /**
     * Returns the results, separated by semicolons. Each result has the name of a load, its operations per second and
     * the CPU microseconds per operation, separated by tabs.
     */
    private String run(int warmup, int seconds) throws InterruptedException {
        requireNoFailures(ClosedLoop.complete(KEYS, 256, index -> store.put(pick(3), keys[(int) index], value)));
        measure("1 put", new ThreadLoad(1, thread -> putAndWait()), warmup / 2, seconds);
        measure("64 puts after 1", inFlight(64, this::put), RISE_SECONDS, seconds);
        measure("64 puts", inFlight(64, this::put), warmup / 2, seconds);
        measure("256 puts", inFlight(256, this::put), 1, seconds);
        measure("1 get", new ThreadLoad(1, thread -> getAndWait()), warmup / 5, seconds);
        measure("64 gets", inFlight(64, this::get), warmup / 5, seconds);
        measure("256 gets", inFlight(256, this::get), 1, seconds);
        return String.join(";", results);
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
        requireNoFailures(load.stopAndCountFailed());
    }

    private static void requireNoFailures(long failed) {
        if (failed > 0) {
            throw new IllegalStateException(failed + " operations failed");
        }
    }
}
