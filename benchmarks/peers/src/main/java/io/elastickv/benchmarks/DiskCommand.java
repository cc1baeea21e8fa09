package io.elastickv.benchmarks;

import static io.elastickv.benchmarks.measure.ProcessUsage.secondsSince;

import io.elastickv.benchmarks.DiskCluster.Store;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Measures the disk storage on three node processes whose memory is smaller than their data. */
@Command(
        name = "disk",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = "Measures the disk storage with values of 1 kB on three nodes in memory cgroups."
                + " Needs write access to cgroup v1.")
final class DiskCommand implements Callable<Integer> {

    enum Step {
        LOAD,
        VERIFY,
        RESTART,
        CACHED,
        ZIPF,
        ISOLATION,
        HOTSPOT,
        REPLACE
    }

    private static final int KEYS_PER_MEGABYTE = 1_000;
    private static final int CACHED_KEYS = 20_000;
    private static final int CHUNK_KEYS = 25_000;
    private static final int MAX_ATTEMPTS = 5;
    private static final double BALANCED = 1.3;

    @Parameters(
            paramLabel = "STEP",
            description = "The steps to run, in order. Each step loads any data that it lacks.")
    private List<Step> steps = List.of(Step.values());

    @Mixin
    private DiskCluster.Options nodes = new DiskCluster.Options();

    @Option(names = "--megabytes", description = "The total size of the values. Each size has its own subdirectory.")
    private int megabytes = 5_000;

    @Option(names = "--warmup", description = "The warm-up seconds for each load.")
    private int warmup = 30;

    @Option(names = "--seconds", description = "How long each measurement lasts.")
    private int seconds = 10;

    @Option(names = "--rounds", description = "How often each measurement is repeated.")
    private int rounds = 3;

    @Option(names = "--in-flight", description = "The requests in flight on each node.")
    private int inFlight = 64;

    @Option(
            names = "--readers",
            split = ",",
            description = "The numbers of threads on each node that read uncached keys.")
    private List<Integer> readers = List.of(1, 4);

    @Option(
            names = "--timeout",
            description = "The seconds within which a hot spot must dissolve or a node be replaced.")
    private int timeout = 1_200;

    @Option(names = "--every-node", description = "Verifies each key through all nodes instead of one.")
    private boolean everyNode;

    @Option(names = "--without-rheakv", description = "Measures only Elastickv in the step ZIPF.")
    private boolean withoutRheaKv;

    private long failed;

    @Override
    public Integer call() throws InterruptedException {
        if (megabytes < 1 || megabytes > 1_000_000 || rounds < 1 || seconds < 1 || inFlight < 1 || warmup < 0) {
            System.err.println("--megabytes must be from 1 to 1000000, --rounds, --seconds and --in-flight positive,"
                    + " and --warmup not negative");
            return 2;
        }
        try {
            for (Step step : steps) {
                print("== %s", step);
                long failedBefore = failed;
                run(step);
                print("%s: %d failed calls", step, failed - failedBefore);
            }
        } catch (IOException | IllegalStateException e) {
            System.err.println("the benchmark failed: " + e);
            return 1;
        }
        return failed == 0 ? 0 : 1;
    }

    private void run(Step step) throws IOException, InterruptedException {
        try (DiskCluster full = new DiskCluster(nodes, Store.DISK, "disk-" + keys())) {
            switch (step) {
                case LOAD -> {
                    startLoaded(full, keys());
                    full.kill();
                }
                case VERIFY -> verify(full);
                case RESTART -> restart(full);
                case CACHED -> cached();
                case ZIPF -> zipf(full);
                case ISOLATION -> isolation(full);
                case HOTSPOT -> hotSpot(full);
                case REPLACE -> replace(full);
            }
        }
    }

    private int keys() {
        return megabytes * KEYS_PER_MEGABYTE;
    }

    /** Starts a cluster and loads the keys that it does not have yet. */
    private void startLoaded(DiskCluster cluster, int keys) throws IOException, InterruptedException {
        // Compaction needs spare room, RheaKV keeps its whole log, and Elastickv refuses writes below 2 GiB.
        double copies = 3 * (cluster.store == Store.RHEAKV ? 2.5 : 1.5);
        long needed = (long) (copies * (keys - cluster.keys()) / KEYS_PER_MEGABYTE) + 3_000;
        long free = Files.getFileStore(nodes.directory).getUsableSpace() / 1_000_000;
        if (free < needed) {
            throw new IOException(cluster.name + " needs " + needed + " MB of disk, but " + free
                    + " MB are free; reduce --megabytes");
        }
        cluster.start();
        if (cluster.store != Store.RHEAKV) {
            // An earlier step may have turned the automation off.
            cluster.askAll("automation ALL");
        }
        sweep(cluster, "load", cluster.keys(), keys);
    }

    /** Loads or verifies a range of keys in chunks, and prints the progress. */
    private void sweep(DiskCluster cluster, String action, int first, int end) throws IOException {
        boolean loading = action.equals("load");
        long began = System.nanoTime();
        long printedNanos = began;
        int printedKeys = first;
        int attempts = 0;
        int next = first;
        while (next < end) {
            int chunkEnd = Math.min(end, next + CHUNK_KEYS);
            String request = action + " " + next + " " + chunkEnd + " ";
            long batches = sum(cluster.askAll(node -> request + (everyNode && !loading ? "0 1" : node + " 3")));
            if (batches > 0) {
                failed += batches;
                print("  %s: %d batches failed after key number %,d", cluster.name, batches, next);
                if (++attempts == MAX_ATTEMPTS) {
                    throw new IOException("cannot " + action + " " + cluster.name + "; see the nodes' logs");
                }
                continue;
            }
            attempts = 0;
            next = chunkEnd;
            if (loading) {
                cluster.askAll("ready");
                cluster.saveKeys(next);
            }
            if (next == end || secondsSince(printedNanos) >= 10) {
                double rate = (next - printedKeys) / secondsSince(printedNanos);
                print(
                        "  %s %s: %,d of %,d keys after %.0f s, now %,.0f/s",
                        action, cluster.name, next, end, secondsSince(began), rate);
                printedNanos = System.nanoTime();
                printedKeys = next;
            }
        }
    }

    private void verify(DiskCluster cluster) throws IOException, InterruptedException {
        startLoaded(cluster, keys());
        killDuringPuts(cluster);
        cluster.start();
        sweep(cluster, "verify", 0, keys());
        String size = cluster.ask(cluster.members().get(0), "size");
        if (Long.parseLong(size) != keys()) {
            throw new IOException("the store counts " + size + " keys instead of " + keys());
        }
        print("all %,d keys are correct after kill -9 of all nodes", keys());
    }

    private void killDuringPuts(DiskCluster cluster) throws IOException, InterruptedException {
        cluster.askAll(load(cluster, 100, "uniform"));
        TimeUnit.SECONDS.sleep(seconds);
        cluster.kill();
    }

    private void restart(DiskCluster full) throws IOException, InterruptedException {
        try (DiskCluster tenth = new DiskCluster(nodes, Store.DISK, "disk-" + keys() / 10)) {
            startLoaded(tenth, keys() / 10);
            killDuringPuts(tenth);
            startLoaded(full, keys());
            killDuringPuts(full);
            Samples small = new Samples();
            Samples large = new Samples();
            for (int round = 0; round < rounds; round++) {
                small.add(tenth.start());
                killDuringPuts(tenth);
                large.add(full.start());
                killDuringPuts(full);
            }
            print(
                    "restart: %s s with %,d MB, %s s with a tenth, ratio %.2f",
                    large.format("%.2f"), megabytes, small.format("%.2f"), large.median() / small.median());
        }
    }

    private void cached() throws IOException, InterruptedException {
        try (DiskCluster disk = empty(Store.DISK, "cached-disk");
                DiskCluster offHeap = empty(Store.OFF_HEAP, "cached-off-heap")) {
            startLoaded(disk, CACHED_KEYS);
            startLoaded(offHeap, CACHED_KEYS);
            for (int putPercent : List.of(100, 0)) {
                rates(disk, putPercent, "uniform", warmup, 0);
                rates(offHeap, putPercent, "uniform", warmup, 0);
                Samples ours = new Samples();
                Samples theirs = new Samples();
                for (int round = 0; round < rounds; round++) {
                    ours.add(rates(disk, putPercent, "uniform", 1, 1).median());
                    theirs.add(rates(offHeap, putPercent, "uniform", 1, 1).median());
                }
                compare(putPercent == 0 ? "cached gets" : "cached puts", ours, Store.OFF_HEAP, theirs);
            }
        }
    }

    /** Runs the stores one after the other, so that neither pays for the other's compactions. */
    private void zipf(DiskCluster disk) throws IOException, InterruptedException {
        startLoaded(disk, keys());
        Samples puts = rates(disk, 100, "zipf", warmup, rounds);
        Samples gets = rates(disk, 0, "zipf", warmup, rounds);
        print("DISK: %s Zipfian puts/s, %s Zipfian gets/s", puts, gets);
        disk.close();
        if (!withoutRheaKv) {
            try (DiskCluster rhea = empty(Store.RHEAKV, "rheakv")) {
                startLoaded(rhea, keys());
                compare("Zipfian puts", puts, Store.RHEAKV, rates(rhea, 100, "zipf", warmup, rounds));
                compare("Zipfian gets", gets, Store.RHEAKV, rates(rhea, 0, "zipf", warmup, rounds));
            } finally {
                TemporaryDirectory.delete(nodes.directory.resolve("rheakv"));
            }
        }
    }

    private void isolation(DiskCluster cluster) throws IOException, InterruptedException {
        startLoaded(cluster, keys());
        // Planned transfers of leadership would count as elections.
        cluster.askAll("automation OFF");
        rates(cluster, 0, "zipf", warmup, 0);
        cluster.askAll("probe " + warmup / 2);
        for (int threads : readers) {
            long terms = max(cluster.askAll("terms"));
            Samples idle = new Samples();
            Samples busy = new Samples();
            Samples reads = new Samples();
            for (int round = 0; round < rounds; round++) {
                idle.add((double) max(cluster.askAll("probe " + seconds)));
                long began = System.nanoTime();
                cluster.askAll("readers " + threads + " " + keys());
                busy.add((double) max(cluster.askAll("probe " + seconds)));
                reads.add(sum(cluster.askAll("succeeded")) / secondsSince(began));
                stop(cluster);
            }
            print(
                    "p99 of a cached key: %s us idle, %s us with %d readers per node at %s gets/s, ratio %.2f,"
                            + " %d elections",
                    idle, busy, threads, reads, busy.median() / idle.median(), max(cluster.askAll("terms")) - terms);
        }
    }

    private void hotSpot(DiskCluster cluster) throws IOException, InterruptedException {
        cluster.reactEagerly();
        startLoaded(cluster, keys());
        String observer = cluster.members().get(0);
        cluster.ask(observer, "automation OFF");
        cluster.askAll(load(cluster, 0, "slots " + cluster.ask(observer, "widest-shard")));
        TimeUnit.SECONDS.sleep(warmup);
        printLoad("before", cluster, observer);
        cluster.ask(observer, "automation ALL");
        await(cluster, observer, "imbalance", BALANCED, "SPLIT_SHARD DONE");
    }

    private void replace(DiskCluster cluster) throws IOException, InterruptedException {
        cluster.reactEagerly();
        startLoaded(cluster, keys());
        List<String> members = cluster.members();
        for (String survivor : members.subList(0, 2)) {
            cluster.ask(survivor, load(cluster, 50, "zipf"));
        }
        TimeUnit.SECONDS.sleep(warmup);
        printLoad("before", cluster, members.get(0));
        cluster.replace(members.get(2));
        await(cluster, members.get(0), "shards-to-repair " + members.get(2), 0, "REPLICA DONE");
    }

    /**
     * Waits until a figure is at most {@code goal} in three consecutive seconds, and then stops the load. The cluster
     * must also have completed {@code operation}, because a figure can fall by chance.
     */
    private void await(DiskCluster cluster, String observer, String figure, double goal, String operation)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        long before = sum(cluster.askAll("succeeded"));
        boolean operated = false;
        for (int poll = 1, reached = 0; reached < 3; poll++) {
            if (secondsSince(began) > timeout) {
                stop(cluster);
                throw new IOException(figure + " did not fall to " + goal + " after " + operation
                        + " within --timeout; the planner reports " + cluster.ask(observer, "inaction"));
            }
            TimeUnit.SECONDS.sleep(1);
            double value = Double.parseDouble(cluster.ask(observer, figure));
            String operations = cluster.ask(observer, "operations");
            operated |= operations.contains(operation);
            reached = operated && value <= goal ? reached + 1 : 0;
            if (reached == 3 || poll % 10 == 0) {
                print(
                        "%s after %.0f s: %s %.2f, mean %,.0f calls/s, %s",
                        reached == 3 ? "done" : "  waiting",
                        secondsSince(began),
                        figure,
                        value,
                        (sum(cluster.askAll("succeeded")) - before) / secondsSince(began),
                        operations);
            }
        }
        TimeUnit.SECONDS.sleep(warmup);
        printLoad("after", cluster, observer);
        stop(cluster);
    }

    private void printLoad(String moment, DiskCluster cluster, String observer) throws InterruptedException {
        print(
                "%s: %,.0f calls/s, %s %% of them on the busiest shard, imbalance of the nodes %.2f",
                moment,
                rate(cluster),
                cluster.ask(observer, "busiest-shard"),
                Double.valueOf(cluster.ask(observer, "imbalance")));
    }

    private DiskCluster empty(Store store, String name) throws IOException {
        TemporaryDirectory.delete(nodes.directory.resolve(name));
        return new DiskCluster(nodes, store, name);
    }

    /** Returns the request that starts a load on a node. */
    private String load(DiskCluster cluster, int putPercent, String distribution) {
        return "start " + inFlight + " " + putPercent + " " + cluster.keys() + " " + distribution;
    }

    private Samples rates(DiskCluster cluster, int putPercent, String distribution, int warmupSeconds, int count)
            throws IOException, InterruptedException {
        cluster.askAll(load(cluster, putPercent, distribution));
        TimeUnit.SECONDS.sleep(warmupSeconds);
        Samples rates = new Samples();
        for (int i = 0; i < count; i++) {
            rates.add(rate(cluster));
        }
        stop(cluster);
        return rates;
    }

    private double rate(DiskCluster cluster) throws InterruptedException {
        long before = sum(cluster.askAll("succeeded"));
        long began = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        return (sum(cluster.askAll("succeeded")) - before) / secondsSince(began);
    }

    private void stop(DiskCluster cluster) throws IOException {
        long calls = sum(cluster.askAll("stop"));
        if (calls > 0) {
            failed += calls;
            print("  %s: %d calls failed; see the nodes' logs", cluster.name, calls);
        }
    }

    private static void compare(String load, Samples disk, Store other, Samples theirs) {
        print("%s/s: DISK %s, %s %s, ratio %.2f", load, disk, other, theirs, disk.median() / theirs.median());
    }

    private static long sum(List<String> answers) {
        return answers.stream().mapToLong(Long::parseLong).sum();
    }

    private static long max(List<String> answers) {
        return answers.stream().mapToLong(Long::parseLong).max().orElseThrow();
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not a dependency of this module.
    private static void print(String format, Object... arguments) {
        System.out.println(String.format(Locale.ROOT, format, arguments));
    }
}
