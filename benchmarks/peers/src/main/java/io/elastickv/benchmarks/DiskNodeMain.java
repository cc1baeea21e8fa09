package io.elastickv.benchmarks;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Load;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.samples.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;
import org.apache.commons.rng.sampling.distribution.DiscreteSampler;
import org.apache.commons.rng.sampling.distribution.RejectionInversionZipfSampler;

/** An application that embeds one node and generates load on behalf of {@link DiskCluster}. */
final class DiskNodeMain {

    private static final int VALUE_BYTES = 1_000;
    private static final int BATCH_KEYS = 50;

    private final EmbeddedStore store;
    private final List<Load> loads = new ArrayList<>();

    private DiskNodeMain(EmbeddedStore store) {
        this.store = store;
    }

    /**
     * Runs the node. The arguments are the store, the member, the memory limit in bytes, and whether the cluster reacts
     * eagerly to uneven load and dead nodes.
     */
    public static void main(String[] args) {
        ChildJvm.serve(() -> new DiskNodeMain(start(args))::execute);
    }

    private static EmbeddedStore start(String[] args) {
        LocalCluster.Member member = LocalCluster.Member.parse(args[1]);
        if (DiskCluster.Store.valueOf(args[0]) == DiskCluster.Store.RHEAKV) {
            return new EmbeddedRheaKv(member, Long.parseLong(args[2]));
        }
        Elastickv builder =
                member.builder().storage(StorageEngine.valueOf(args[0])).closeOnShutdown(false);
        if (Boolean.parseBoolean(args[3])) {
            builder.spreadLoad(LoadSpreading.WHEN_UNEVEN).replaceDeadNodesAfter(Duration.ofSeconds(10));
        }
        return new EmbeddedElastickv(builder);
    }

    private Object execute(String[] request) throws InterruptedException {
        return switch (request[0]) {
            case "ready" -> {
                store.awaitReady();
                yield "done";
            }
            // load|verify FIRST_KEY END_KEY SHARE SHARES
            case "load", "verify" ->
                sweep(
                        request[0].equals("load"),
                        number(request, 1),
                        number(request, 2),
                        number(request, 3),
                        number(request, 4));
            // start IN_FLIGHT PUT_PERCENT KEYS uniform|zipf|slots [FIRST_SLOT SLOTS]
            case "start" -> {
                int putPercent = number(request, 2);
                LongSupplier keys = distribution(request);
                yield loads.add(new ClosedLoop(
                        index -> pick(100) < putPercent ? put(keys.getAsLong()) : get(keys.getAsLong()),
                        number(request, 1)));
            }
            // readers THREADS KEYS
            case "readers" -> {
                int keys = number(request, 2);
                yield loads.add(new ThreadLoad(
                        number(request, 1), thread -> get(pick(keys)).join()));
            }
            case "succeeded" -> loads.stream().mapToLong(Load::succeeded).sum();
            case "stop" -> {
                long failed = 0;
                while (!loads.isEmpty()) {
                    failed += loads.remove(0).stopAndCountFailed();
                }
                yield failed;
            }
            case "probe" -> probeP99Micros(number(request, 1));
            default -> store.administer(request);
        };
    }

    /**
     * Writes or reads this node's share of the batches in a range of keys, and returns the number of failed batches.
     */
    private long sweep(boolean write, int first, int end, int share, int shares) throws InterruptedException {
        int batches = ((end - first) / BATCH_KEYS - share + shares - 1) / shares;
        return ClosedLoop.complete(batches, 4, batch -> {
            long start = first + (batch * shares + share) * BATCH_KEYS;
            return write ? putBatch(start) : getBatch(start);
        });
    }

    private CompletableFuture<?> putBatch(long first) {
        Map<Bytes, Bytes> entries = new LinkedHashMap<>();
        for (long index = first; index < first + BATCH_KEYS; index++) {
            entries.put(key(index), Workload.value(index, VALUE_BYTES));
        }
        return store.putAll(entries);
    }

    private CompletableFuture<?> getBatch(long first) {
        CompletableFuture<?>[] gets = new CompletableFuture<?>[BATCH_KEYS];
        Arrays.setAll(gets, i -> get(first + i));
        return CompletableFuture.allOf(gets);
    }

    /** Reads one key repeatedly. The pauses keep the probe from saturating the processors. */
    private long probeP99Micros(int seconds) throws InterruptedException {
        Histogram micros = new Histogram(3);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        for (long began = System.nanoTime(); began - end < 0; began = System.nanoTime()) {
            get(0).join();
            micros.recordValue((System.nanoTime() - began) / 1_000);
            Thread.sleep(2);
        }
        return micros.getValueAtPercentile(99);
    }

    private static LongSupplier distribution(String[] request) {
        int keys = number(request, 3);
        if (request[4].equals("uniform")) {
            return () -> pick(keys);
        }
        if (request[4].equals("zipf")) {
            DiscreteSampler ranks = RejectionInversionZipfSampler.of(
                    () -> ThreadLocalRandom.current().nextLong(), keys, 0.99);
            // Multiplication by a large prime permutes the keys, so that popular keys do not share blocks on disk.
            return () -> ranks.sample() * 2_654_435_761L % keys;
        }
        int firstSlot = number(request, 5);
        int endSlot = firstSlot + number(request, 6);
        return () -> {
            while (true) {
                int index = pick(keys);
                int slot = KeySlot.of(key(index));
                if (slot >= firstSlot && slot < endSlot) {
                    return index;
                }
            }
        };
    }

    private CompletableFuture<?> put(long index) {
        return store.put(key(index), Workload.value(index, VALUE_BYTES));
    }

    private CompletableFuture<?> get(long index) {
        return store.get(key(index)).thenAccept(found -> {
            if (!found.equals(Workload.value(index, VALUE_BYTES))) {
                throw new IllegalStateException("key number " + index + " has a wrong value");
            }
        });
    }

    private static Bytes key(long index) {
        return Bytes.utf8("key:" + (100_000_000_000L + index));
    }

    private static int pick(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    private static int number(String[] request, int position) {
        return Integer.parseInt(request[position]);
    }
}
