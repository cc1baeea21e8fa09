package io.elastickv.benchmarks;

import com.hazelcast.aggregation.Aggregators;
import com.hazelcast.config.IndexType;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import com.hazelcast.query.Predicates;
import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.MapIndex;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.CompilerClock;
import io.elastickv.benchmarks.measure.CpuClock;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.samples.LocalCluster;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.IntToLongFunction;
import java.util.function.LongUnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Compares secondary indexes with Hazelcast's indexed map. All nodes run in this process, and the stores take turns.
 */
@Command(name = "indexes", description = "Measures queries by value, the cost of an index for puts, and a rebuild.")
final class IndexesCommand implements Callable<Integer> {

    private static final int ROWS_PER_USER = 10;
    private static final int ROUNDS = 5;
    private static final int MAX_WARMUP_ROUNDS = 12;
    private static final String PAYLOAD = "x".repeat(88);
    private static final Codec<Ticket> TICKETS =
            Codecs.of("Ticket", ticket -> Bytes.utf8(ticket.user + " " + ticket.payload), bytes -> {
                String text = bytes.toUtf8();
                return new Ticket(text.substring(0, text.indexOf(' ')), text.substring(text.indexOf(' ') + 1));
            });

    /** A value of about 100 bytes. Hazelcast uses its compact serialization for records. */
    public record Ticket(String user, String payload) {}

    @Option(names = "--entries", description = "The size of the maps. One more map is ten times as large.")
    private int entries = 100_000;

    @Option(names = "--millis", description = "How long each measurement of a query lasts.")
    private int millis = 400;

    @Option(names = "--puts", description = "Measures the cost of an index for puts, instead of the queries.")
    private boolean measuresPuts;

    @Mixin
    private Workspace workspace = new Workspace();

    /** Each query takes a random number, and returns the number of matching entries. */
    private final Map<String, IntToLongFunction> queries = new TreeMap<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (entries < ROWS_PER_USER || entries > 1_000_000 || millis < 1) {
            System.err.println("--entries must be from 10 to 1000000, and --millis must be positive");
            return 2;
        }
        ProcessUsage.printMachine();
        var settings = new BenchmarkCluster.Settings(8, StorageEngine.HEAP);
        if (measuresPuts) {
            try (TemporaryDirectory directory = workspace.create();
                    var cluster = new BenchmarkCluster(settings, directory.path())) {
                comparePuts(cluster);
                return 0;
            }
        }
        try (TemporaryDirectory directory = workspace.create();
                var plain = new BenchmarkCluster(settings, directory.path().resolve("plain"));
                var leased = new BenchmarkCluster(
                        settings.with(Elastickv::leaseReads), directory.path().resolve("leased"))) {
            addElastickv("Elastickv", plain, entries);
            addElastickv("Elastickv with leases", leased, entries);

            addElastickv("Elastickv, ten times the entries", plain, 10 * entries);
            addHazelcast();
            compareQueries();
            return 0;
        } finally {
            Hazelcast.shutdownAll();
        }
    }

    private static String user(long number, int size) {
        return "user" + number % (size / ROWS_PER_USER);
    }

    private static List<DistributedMap<String, Ticket>> maps(BenchmarkCluster cluster, String name) {
        return cluster.nodes().stream()
                .map(node -> node.map(name, Codecs.utf8(), TICKETS).withTimeout(Duration.ofMinutes(2)))
                .toList();
    }

    private static List<MapIndex<String, Ticket, String>> indexes(List<DistributedMap<String, Ticket>> maps) {
        return maps.stream()
                .map(map -> map.index("user", OrderedCodecs.string(), Ticket::user))
                .toList();
    }

    private static void fill(int size, BiFunction<String, Ticket, CompletableFuture<?>> put)
            throws InterruptedException {
        write(size - size % ROWS_PER_USER, 512, i -> put.apply("ticket" + i, new Ticket(user(i, size), PAYLOAD)));
    }

    private static void write(int count, int inFlight, ClosedLoop.Operation put) throws InterruptedException {
        if (ClosedLoop.complete(count, inFlight, put) > 0) {
            throw new IllegalStateException("some entries could not be written");
        }
    }

    private void addElastickv(String name, BenchmarkCluster cluster, int size) throws InterruptedException {
        cluster.node(0).admin().setAutomation(Automation.OFF, Duration.ofMinutes(1));
        var maps = maps(cluster, "tickets" + size);
        fill(size, maps.get(0).async()::put);
        long heapBefore = ProcessUsage.Memory.now().heapUsed();
        long startNanos = System.nanoTime();
        long rows = indexes(maps.subList(0, 1)).get(0).count();
        double seconds = ProcessUsage.secondsSince(startNanos);
        System.out.printf(
                Locale.ROOT,
                "%s: one node indexes %,d rows in %.2f s, with %d bytes of heap per row%n",
                name,
                rows,
                seconds,
                (ProcessUsage.Memory.now().heapUsed() - heapBefore) / rows);
        var indexes = indexes(maps);
        queries.put(
                "10 rows | " + name,
                n -> indexes.get(n % 3).equalTo(user(n, size)).list(100).size());
        queries.put(
                "count | " + name,
                n -> indexes.get(n % 3).equalTo(user(n, size)).count());
    }

    private void addHazelcast() throws InterruptedException {
        List<Integer> ports = LocalCluster.freePorts(3);
        List<HazelcastInstance> members = ports.stream()
                .map(port -> Hazelcast.newHazelcastInstance(HazelcastContender.config(port, ports, false)))
                .toList();
        List<IMap<String, Ticket>> maps = members.stream()
                .map(member -> member.<String, Ticket>getMap("values"))
                .toList();
        maps.get(0).addIndex(IndexType.SORTED, "user");
        fill(entries, (key, ticket) -> maps.get(0).setAsync(key, ticket).toCompletableFuture());
        // Hazelcast decodes keys and values only when they are used.
        queries.put(
                "10 rows | Hazelcast",
                n -> maps.get(n % 3).entrySet(Predicates.equal("user", user(n, entries))).stream()
                        .filter(entry -> !entry.getKey().equals(entry.getValue().user()))
                        .count());
        queries.put(
                "count | Hazelcast",
                n -> maps.get(n % 3).aggregate(Aggregators.count(), Predicates.equal("user", user(n, entries))));
    }

    private void comparePuts(BenchmarkCluster cluster) throws InterruptedException {
        cluster.node(0).admin().setAutomation(Automation.OFF, Duration.ofMinutes(1));
        comparePuts(cluster, "changed terms", i -> anyNumber() % entries, key -> anyNumber());
        comparePuts(cluster, "unchanged terms", i -> anyNumber() % entries, key -> key);
        comparePuts(cluster, "new entries", i -> anyNumber(), key -> key);
    }

    private void comparePuts(BenchmarkCluster cluster, String name, LongUnaryOperator keys, LongUnaryOperator users)
            throws InterruptedException {
        var indexed = maps(cluster, name + " 1");
        var indexes = indexes(indexed);
        Samples ratios = new Samples();
        for (int round = -ROUNDS; round < 2 * ROUNDS; round++) {
            // The time ends only when all nodes have indexed the last put.
            double with = putSeconds(
                    indexed,
                    keys,
                    users,
                    () -> indexes.stream()
                            .map(index -> index.async().count())
                            .toList()
                            .forEach(CompletableFuture::join));
            double without = putSeconds(maps(cluster, name + " 0"), keys, users, () -> {});
            if (round >= 0) {
                ratios.add(without / with);
            }
        }
        System.out.println(name + ", 64 puts in flight, one index against none: " + ratios.format("%.2f"));
    }

    private double putSeconds(
            List<DistributedMap<String, Ticket>> maps, LongUnaryOperator keys, LongUnaryOperator users, Runnable finish)
            throws InterruptedException {
        var views = maps.stream().map(DistributedMap::async).toList();
        long startNanos = System.nanoTime();
        write(entries / 2, 64, i -> {
            long key = keys.applyAsLong(i);
            return views.get((int) (i % 3))
                    .put("ticket" + key, new Ticket(user(users.applyAsLong(key), entries), PAYLOAD));
        });
        finish.run();
        return ProcessUsage.secondsSince(startNanos);
    }

    private void compareQueries() {
        for (int round = 0; round < MAX_WARMUP_ROUNDS; round++) {
            CompilerClock compiler = new CompilerClock();
            queries.values().forEach(this::cpuMicros);
            if (compiler.wasQuiet()) {
                break;
            }
        }
        Map<String, Samples> costs = new TreeMap<>();
        for (int round = 0; round < ROUNDS; round++) {
            queries.forEach((name, query) ->
                    costs.computeIfAbsent(name, unseen -> new Samples()).add(cpuMicros(query)));
        }
        System.out.println("| query | store | CPU us each, with one caller |");
        System.out.println("| --- | --- | --: |");
        costs.forEach((name, cost) -> System.out.println("| " + name + " | " + cost + " |"));
    }

    private double cpuMicros(IntToLongFunction query) {
        CpuClock clock = new CpuClock();
        long startNanos = System.nanoTime();
        int calls = 0;
        do {
            if (query.applyAsLong(anyNumber()) != ROWS_PER_USER) {
                throw new IllegalStateException("a query has a wrong result");
            }
            calls++;
        } while (ProcessUsage.secondsSince(startNanos) * 1_000 < millis);
        return clock.elapsedMicros() / calls;
    }

    private static int anyNumber() {
        return ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);
    }
}
