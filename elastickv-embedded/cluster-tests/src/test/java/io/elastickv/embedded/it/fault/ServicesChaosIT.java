package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.NetworkNamespaces;
import io.elastickv.embedded.NetworkNemesis;
import io.elastickv.embedded.PlacementNemesis;
import io.elastickv.embedded.ProcessCluster;
import io.elastickv.embedded.ProcessHistories;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.TestEngine;
import io.elastickv.embedded.TestSettings;
import io.elastickv.embedded.workloads.CounterWorkload;
import io.elastickv.embedded.workloads.ElectionWorkload;
import io.elastickv.embedded.workloads.EphemeralWorkload;
import io.elastickv.embedded.workloads.LockWorkload;
import io.elastickv.embedded.workloads.MirrorWorkload;
import io.elastickv.embedded.workloads.QueueWorkload;
import io.elastickv.embedded.workloads.RangeWorkload;
import io.elastickv.embedded.workloads.TransactionFunctionWorkload;
import io.elastickv.embedded.workloads.TransactionWorkload;
import io.elastickv.embedded.workloads.WatchWorkload;
import io.elastickv.embedded.workloads.Workload;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests locks, elections, ephemeral entries, watches, queues, functions and transactions while five processes are
 * partitioned, killed and paused. Meanwhile, shards split, merge and move, and the callers are cut off in the middle of
 * operations. {@code -Delastickv.chaos.seconds} and {@code -Delastickv.chaos.seed} work as in {@link PartitionIT}.
 */
@Tag("netns")
@Tag("alone")
final class ServicesChaosIT {
    private static final int SIZE = 5;
    private static final long EPOCH_NANOS = 15_000_000_000L;

    /** Matches an error in a node's log, and up to 40 following lines that do not start with the time. */
    private static final Pattern ERROR_WITH_STACK_TRACE =
            Pattern.compile("^.* ERROR .*(\\n(?!\\d\\d:).*){0,40}", Pattern.MULTILINE);

    @TempDir
    Path directory;

    private final long seed = Long.getLong("elastickv.chaos.seed", System.nanoTime());
    private final Map<String, String> settings =
            new HashMap<>(Map.of("checkpointBytes", "200000", "functions", "true"));
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private volatile int cutOff = -1;
    private boolean onlyQueue;

    @Test
    void allPromisesHoldForAMoment() throws Exception {
        assertThat(violations(Duration.ofSeconds(4), 3)).isEmpty();
    }

    @Test
    @Tag("soak")
    void allPromisesHold() throws Exception {
        settings.put("storage", "OFF_HEAP");
        assertThat(violations(Duration.ofSeconds(Integer.getInteger("elastickv.chaos.seconds", 600)), SIZE))
                .isEmpty();
    }

    @Test
    @Tag("soak")
    void theQueueAloneKeepsItsPromises() throws Exception {
        onlyQueue = true;
        allPromisesHold();
    }

    @ParameterizedTest
    @Tag("soak")
    @CsvSource(
            delimiter = '#',
            value = {
                "lock # Leases # queue.holders.containsKey(token) # queue.holders.ceilingKey(token) != null # was written twice",
                "lock # TicketIndex # heldPermits += sign # heldPermits += 0 * sign # two holders",
                "watch # ChangeLog # position.compareTo(reached) > 0 # position.version() > reached.version() + 1 # never seen",
                "transaction # HeldIntent # changes || lock.blocksReaders # changes && lock.blocksReaders # not serializable"
            })
    @BuiltInEngineOnly("reads the sources by a relative path")
    void aPlantedBugIsFound(String feature, String type, String right, String wrong, String finding) throws Exception {
        String source = Files.readString(
                Path.of("../state/src/main/java/io/elastickv/embedded/internal", feature, "state", type + ".java"));
        assertThat(source).containsOnlyOnce(right);
        Path planted = Files.writeString(directory.resolve(type + ".java"), source.replace(right, wrong));
        settings.put(
                "patch", ProcessMember.compilePatch(List.of(planted), directory).toString());
        assertThat(violations(Duration.ofSeconds(20), 3)).anyMatch(violation -> violation.contains(finding));
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    /**
     * Adds enough data that a merge has to move the data in several chunks. Midway through the merge, both shards then
     * hold locks, prepared transaction writes and watch histories.
     */
    private static void addBallast(ElastickvNode node) {
        Bytes value = Bytes.copyOf(new byte[20_000]);
        node.map("ballast", Codecs.int64(), Codecs.bytes())
                .withTimeout(Duration.ofSeconds(30))
                .putAll(LongStream.range(0, 400).boxed().collect(Collectors.toMap(key -> key, key -> value)));
    }

    private List<Workload> startWorkloads(List<ElastickvNode> callers) {
        if (onlyQueue) {
            return List.of(open(new QueueWorkload(callers, seed)));
        }
        return List.of(
                open(new QueueWorkload(callers, seed)),
                open(new MirrorWorkload(callers, seed)),
                open(new WatchWorkload(callers, seed)),
                open(new CounterWorkload(callers, seed)),
                open(new LockWorkload(callers, seed)),
                open(new ElectionWorkload(callers, seed)),
                open(new EphemeralWorkload(callers, seed)),
                open(new TransactionWorkload(callers, seed)),
                open(new RangeWorkload(callers, seed)),
                open(new TransactionFunctionWorkload(callers, seed, true)),
                open(new TransactionFunctionWorkload(callers, seed, false)));
    }

    private List<String> violations(Duration duration, int size) throws Exception {
        System.out.println("seed " + seed);
        NetworkNamespaces network = open(new NetworkNamespaces(size));
        ProcessCluster cluster = open(new ProcessCluster(directory, "192m", settings, size, network));
        List<ElastickvNode> callers = IntStream.range(0, 3)
                .mapToObj(i -> open(TestSettings.faults(
                                cluster.clientBuilder("caller" + i).requestTimeout(Duration.ofSeconds(2)),
                                (from, to) -> cutOff != i,
                                System::currentTimeMillis)
                        .start()))
                .toList();
        if (size == SIZE) {
            addBallast(callers.get(0));
        }
        List<Workload> workloads = startWorkloads(callers);
        ScheduledExecutorService cutter = Executors.newSingleThreadScheduledExecutor();
        opened.push(cutter::shutdownNow);
        SplittableRandom random = new SplittableRandom(seed);
        Future<?> cutting = cutter.scheduleWithFixedDelay(
                () -> cutOff = random.nextInt(4 * callers.size()), 3, 3, TimeUnit.SECONDS);

        PlacementNemesis placement = TestEngine.isBuiltIn()
                ? open(new PlacementNemesis(cluster.client().cluster(), seed))
                : null;
        NetworkNemesis nemesis = new NetworkNemesis(cluster, network, new ProcessHistories(cluster, seed, 0, 1), seed);
        for (long endNanos = System.nanoTime() + duration.toNanos(); System.nanoTime() < endNanos; ) {
            nemesis.run(Math.min(EPOCH_NANOS, endNanos - System.nanoTime()));
            cluster.awaitServingAgain();
        }
        cutting.cancel(false);
        cutter.submit(() -> cutOff = -1).get();
        System.out.println(nemesis);
        if (placement != null) {
            placement.close();
            System.out.println(placement);
        }

        List<String> violations = new ArrayList<>();
        for (Workload workload : workloads) {
            violations.addAll(workload.stopAndCheck());
        }
        for (int i = 0; i < size; i++) {
            ERROR_WITH_STACK_TRACE
                    .matcher(cluster.member(i).output())
                    .results()
                    .map(MatchResult::group)
                    .limit(3)
                    .forEach(violations::add);
        }
        return violations;
    }
}
