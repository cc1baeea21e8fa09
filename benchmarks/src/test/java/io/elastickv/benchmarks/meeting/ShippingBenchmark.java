package io.elastickv.benchmarks.meeting;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Load;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Turns.Series;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.meeting.DatabaseServer;
import io.elastickv.embedded.meeting.PostgresServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Measures what the shipped log costs. The module's README describes the parts and lists the properties. */
@Timeout(value = 1, unit = TimeUnit.HOURS)
final class ShippingBenchmark {
    private static final int IN_FLIGHT = 64;
    private static final int VALUE_BYTES = Integer.getInteger("meeting.valueBytes", 100);
    private static final Bytes[] KEYS = Workload.keys(100_000);
    private static final Duration TURN = Duration.ofMillis(Integer.getInteger("meeting.turnMillis", 1_000));
    private static final Turns TURNS = new Turns(
            Duration.ofSeconds(Integer.getInteger("meeting.warmup", 1)), TURN, Integer.getInteger("meeting.rounds", 7));

    /** A little more than the time between two batches in the background. */
    private static final long BATCH_MILLIS = 600;

    @TempDir
    Path root;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    private <T extends AutoCloseable> T closeLater(T resource) {
        opened.push(resource);
        return resource;
    }

    @AfterEach
    void closeAll() {
        Assertions.assertAll(opened.stream().map(resource -> resource::close));
    }

    @Test
    void background() throws Exception {
        PlaceServer server = closeLater(PlaceServer.launch());
        List<ElastickvNode> plainNodes = cluster("plain", builder -> builder);
        List<ElastickvNode> shippingNodes =
                cluster("shipping", builder -> builder.meetingPlace(PlaceServer.open(server.url(), "shipping")));
        Series plain = new Series("without a meeting place", () -> new Settled(puts(plainNodes)));
        Series shipping = new Series("shipping", () -> new Settled(puts(shippingNodes)));
        boolean database = server.process() instanceof DatabaseServer;
        long before = database ? server.loggedBytes() : 0;

        measure("Puts on " + plainNodes.size() + " nodes", TURNS.withWarmupTimes(2), plain, shipping);
        shipping.printRatioTo(plain);
        if (database) {
            printBytes("in the database's log", server.loggedBytes() - before, shipping.succeeded());
        }
    }

    @Test
    void waiting() throws Exception {
        PlaceServer server = closeLater(PlaceServer.launch());
        Assumptions.assumeTrue(server.process() instanceof DatabaseServer, "the baseline needs a database");
        List<ElastickvNode> waiting = List.of(closeLater(alone(server, MeetingPlaceWait.WHEN_ALONE)));
        List<ElastickvNode> plain = List.of(closeLater(alone(server, MeetingPlaceWait.NEVER)));
        IntConsumer insert = inserts(server);
        List<Histogram> insertTimes = new ArrayList<>();
        List<Histogram> putTimes = new ArrayList<>();
        Series oneInsert = new Series("1 INSERT", () -> timed(insert, insertTimes));
        Series onePut = new Series("1 waiting put", () -> timed(blockingPut(waiting.get(0)), putTimes));
        Series plainPut = new Series("1 put that does not wait", () -> new ThreadLoad(1, blockingPut(plain.get(0))));
        Series inserts = new Series(IN_FLIGHT + " INSERTs", () -> new ThreadLoad(IN_FLIGHT, insert));
        Series puts = new Series(IN_FLIGHT + " waiting puts", () -> puts(waiting));

        measure("One node beside plain rows", TURNS, oneInsert, onePut, plainPut, puts, inserts);
        onePut.printRatioTo(oneInsert);
        printRatioOfMedians(putTimes, insertTimes);
        puts.printRatioTo(inserts);
        long before = server.loggedBytes();
        long count = putFor(waiting, TURN.multipliedBy(3));
        printBytes("in the database's log", server.loggedBytes() - before, count);
    }

    @ParameterizedTest
    @CsvSource({"1, NEVER", "3, NEVER", "1, WHEN_ALONE"})
    void s3Requests(int count, MeetingPlaceWait wait) throws Exception {
        PlaceServer server = closeLater(PlaceServer.launchS3());
        S3Traffic traffic = new S3Traffic();
        List<ElastickvNode> nodes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            MeetingPlace place = PlaceServer.open(server.url(), "requests", traffic);
            nodes.add(closeLater(
                    InstanceMain.builder(place, wait, root.resolve("n" + i)).start()));
        }
        nodes.forEach(node -> node.awaitReady(InstanceMain.PATIENCE));
        DisposableCluster.awaitShipped(nodes.get(0));
        System.out.println("S3 with " + count + " nodes, " + wait);
        countRequests("idle", nodes, traffic, new ThreadLoad(0, thread -> {}));
        IntConsumer pause = thread -> LockSupport.parkNanos(200_000_000);
        countRequests(
                "a few puts",
                nodes,
                traffic,
                new ThreadLoad(1, blockingPut(nodes.get(0)).andThen(pause)));
        long puts = countRequests("full load", nodes, traffic, puts(nodes));
        printBytes("uploaded", traffic.uploadedBytes(), puts);
    }

    /** Prints the requests and the shipping lag under a load, stops the load, and returns the measured puts. */
    private static long countRequests(String name, List<ElastickvNode> nodes, S3Traffic traffic, Load load)
            throws InterruptedException {
        Thread.sleep(TURNS.warmup().toMillis());
        traffic.reset();
        long before = load.succeeded();
        int seconds = Integer.getInteger("meeting.seconds", 60);
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        Samples lag = new Samples();
        while (System.nanoTime() - endNanos < 0) {
            Thread.sleep(50);
            lag.add(nodes.stream()
                    .mapToLong(node ->
                            node.statistics().shippingLag().orElseThrow().toMillis())
                    .min()
                    .orElseThrow());
        }
        long puts = load.succeeded() - before;
        System.out.println("  " + name + ": " + puts / seconds + " puts per second, lag " + lag + " ms");
        System.out.println("    requests per second: " + traffic.describeRates());
        assertThat(load.stopAndCountFailed()).as("failed puts").isZero();
        return puts;
    }

    private static void measure(String title, Turns turns, Series... all) throws InterruptedException {
        System.out.println(title);
        turns.measure(List.of(all));
        assertThat(all).extracting(Series::failed).containsOnly(0L);
    }

    private static void printBytes(String where, long bytes, long puts) {
        System.out.printf(
                Locale.ROOT,
                "  bytes %s per byte of keys and values: %.2f%n",
                where,
                (double) bytes / puts / (Workload.KEY_BYTES + VALUE_BYTES));
    }

    private ElastickvNode alone(PlaceServer server, MeetingPlaceWait wait) {
        String name = "alone" + wait.ordinal();
        ElastickvNode node = InstanceMain.builder(PlaceServer.open(server.url(), name), wait, root.resolve(name))
                .start();
        node.awaitReady(InstanceMain.PATIENCE);
        return node;
    }

    /** Starts nodes with volumes, which can also run without a meeting place. */
    private List<ElastickvNode> cluster(String name, UnaryOperator<Elastickv> settings) {
        List<Integer> ports = Stream.generate(FreePorts::choose)
                .limit(Integer.getInteger("meeting.nodes", 3))
                .toList();
        List<String> seeds = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        List<ElastickvNode> nodes = new ArrayList<>();
        for (int port : ports) {
            nodes.add(closeLater(settings.apply(Elastickv.builder())
                    .name(name + port)
                    .address("127.0.0.1", port)
                    .seeds(seeds)
                    .dataDirectory(root.resolve(name + port))
                    .start()));
        }
        nodes.forEach(node -> node.awaitReady(InstanceMain.PATIENCE));
        nodes.get(0).admin().setAutomation(Automation.OFF, InstanceMain.PATIENCE);
        return nodes;
    }

    private static Load puts(List<ElastickvNode> nodes) {
        return new ClosedLoop(
                i -> nodes.get((int) (i % nodes.size())).asyncStore().put(anyKey(), anyValue()), IN_FLIGHT);
    }

    private static IntConsumer blockingPut(ElastickvNode node) {
        return thread -> node.store().put(anyKey(), anyValue());
    }

    /** Repeats a call on one thread, and adds the durations of this turn's calls to {@code turns}. */
    private static Load timed(IntConsumer call, List<Histogram> turns) {
        Histogram nanos = new Histogram(3);
        turns.add(nanos);
        return new ThreadLoad(1, thread -> {
            long startNanos = System.nanoTime();
            call.accept(thread);
            nanos.recordValue(System.nanoTime() - startNanos);
        });
    }

    private static void printRatioOfMedians(List<Histogram> puts, List<Histogram> inserts) {
        Samples ratios = new Samples();
        for (int turn = puts.size() - TURNS.rounds(); turn < puts.size(); turn++) {
            ratios.add((double) puts.get(turn).getValueAtPercentile(50)
                    / inserts.get(turn).getValueAtPercentile(50));
        }
        System.out.println("  the median waiting put, as a multiple of the median INSERT: " + ratios.format("%.2f"));
    }

    private static long putFor(List<ElastickvNode> nodes, Duration duration) throws InterruptedException {
        Load load = puts(nodes);
        Thread.sleep(duration.toMillis());
        assertThat(load.stopAndCountFailed()).as("failed puts").isZero();
        return load.succeeded();
    }

    private static Bytes anyKey() {
        return KEYS[ThreadLocalRandom.current().nextInt(KEYS.length)];
    }

    private static Bytes anyValue() {
        return Workload.value(ThreadLocalRandom.current().nextLong(), VALUE_BYTES);
    }

    /** Returns a call that inserts and commits a row in one round trip, on the connection with the given number. */
    private IntConsumer inserts(PlaceServer server) throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.url());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE baseline (k VARCHAR(16) PRIMARY KEY, v "
                    + (server.process() instanceof PostgresServer ? "BYTEA)" : "MEDIUMBLOB)"));
        }
        List<PreparedStatement> statements = new ArrayList<>();
        for (int i = 0; i < IN_FLIGHT; i++) {
            statements.add(closeLater(DriverManager.getConnection(server.url()))
                    .prepareStatement("INSERT INTO baseline VALUES (?, ?)"));
        }
        AtomicLong rows = new AtomicLong();
        return connection -> {
            try {
                PreparedStatement statement = statements.get(connection);
                statement.setString(1, Workload.key(rows.incrementAndGet()).toUtf8());
                statement.setBytes(2, anyValue().toByteArray());
                statement.executeUpdate();
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        };
    }

    /** Starts measuring only after this turn's first batch and the previous turn's last batch are due. */
    private record Settled(Load load) implements Load {
        @Override
        public void awaitSteady() throws InterruptedException {
            Thread.sleep(BATCH_MILLIS);
        }

        @Override
        public long succeeded() {
            return load.succeeded();
        }

        @Override
        public long stopAndCountFailed() throws InterruptedException {
            return load.stopAndCountFailed();
        }
    }
}
