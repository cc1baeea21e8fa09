package io.elastickv.benchmarks.meeting;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ShardInfo;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.SavedStates;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Restores random moments of a run with bank transfers on three nodes. */
@Tag("extended")
@Timeout(600)
final class PointInTimeIT {
    @TempDir
    Path root;

    private final long seed = Long.getLong("meeting.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private final Ledger ledger = new Ledger();

    @Test
    void anyMomentIsRestoredFromADirectory() throws Throwable {
        runAndRestore(MeetingPlace.directory(root.resolve("place")));
    }

    /** S3 bills its requests, so one stored batch has several cuts. */
    @Test
    void anyMomentIsRestoredFromABucket() throws Throwable {
        try (RawStore bucket = RawStore.Bucket.launch()) {
            runAndRestore(bucket.open("bank"));
        }
    }

    private void runAndRestore(MeetingPlace place) throws Throwable {
        long fromMillis;
        long untilMillis;
        try (DisposableCluster cluster = new DisposableCluster(
                root,
                builder -> builder.meetingPlace(place)
                        .shards(2)
                        .requestTimeout(PATIENCE)
                        .backups(Duration.ofSeconds(5), 4)
                        .retention(Duration.ofHours(1)))) {
            ElastickvNode first = cluster.startReady(3).get(0);
            DisposableCluster.awaitShipped(first);
            fromMillis = System.currentTimeMillis();
            untilMillis = run(cluster, place);
            cluster.stop(cluster.running());
        }
        // A hundred downloads from the S3 server would take longer than the run.
        MeetingPlace copy = MeetingPlace.directory(root.resolve("copy"));
        PreparedPlace.read(place).copyTo(copy);
        SavedStates saved = SavedStates.in(copy);
        Samples missing = new Samples();
        ExecutorService exports = Executors.newFixedThreadPool(4);
        Map<Long, Future<Long>> checks = new TreeMap<>();
        new Random(seed)
                .longs(fromMillis, untilMillis)
                .distinct()
                .limit(100)
                .forEach(moment ->
                        checks.put(moment, exports.submit(() -> ledger.check(restore(saved, moment), moment))));
        exports.shutdown();
        SoftAssertions softly = new SoftAssertions();
        checks.forEach((moment, check) -> softly.assertThatCode(() -> missing.add(check.get()))
                .as("%s with seed %d", Instant.ofEpochMilli(moment), seed)
                .doesNotThrowAnyException());
        softly.assertAll();
        System.out.printf(
                "100 states of %d transfers in %d ms with %d bases lacked the last %s ms.%n",
                ledger.acknowledged(), untilMillis - fromMillis, bases(place), missing);

        Map<Bytes, Bytes> last = restore(SavedStates.in(place), untilMillis);
        ledger.check(last, untilMillis);
        // The checker must notice a state that is too old, too new or torn.
        assertThatThrownBy(() -> ledger.check(restore(saved, fromMillis), untilMillis))
                .hasMessageContaining("a missing transfer");
        assertThatThrownBy(() -> ledger.check(last, fromMillis)).hasMessageContaining("a restored transfer");
        last.compute(
                Ledger.account(0),
                (key, balance) -> Codecs.int64().encode(Codecs.int64().decode(balance) + 1));
        assertThatThrownBy(() -> ledger.check(last, untilMillis)).hasMessageContaining("the total");
    }

    /** Takes the cluster through all events that affect its log, and returns a time before the last transfer. */
    private long run(DisposableCluster cluster, MeetingPlace place) throws Throwable {
        ElastickvNode first = cluster.running().get(0);
        ShardInfo shard = first.cluster().shardOfSlot(0);
        duringTransfers(
                cluster.running(),
                () -> first.admin().splitShard(shard.id(), shard.slots().get(0).size() / 2, PATIENCE),
                () -> awaitBases(place, 2),
                () -> first.admin().mergeShards(shard.id(), PATIENCE));

        ElastickvNode shipper = await().atMost(PATIENCE).until(() -> catalogLeader(cluster), node -> node != null);
        duringTransfers(
                cluster.running().stream().filter(node -> node != shipper).toList(),
                () -> cluster.stop(List.of(shipper)),
                () -> cluster.startReady(1));

        cluster.stop(cluster.running());
        List<ElastickvNode> successors = cluster.startReady(3);
        duringTransfers(successors, () -> causeBase(successors.get(0), place));
        long untilMillis = System.currentTimeMillis();
        ledger.transfer(successors.get(0).store(), random);
        return untilMillis;
    }

    /** Runs the events with transfers before, during and after each event. */
    private void duringTransfers(List<ElastickvNode> nodes, Executable... events) throws Throwable {
        ScheduledExecutorService tellers = Executors.newScheduledThreadPool(nodes.size());
        try {
            nodes.forEach(node -> tellers.scheduleWithFixedDelay(
                    () -> ledger.transfer(node.store(), random), 0, 20, TimeUnit.MILLISECONDS));
            awaitTransfers();
            for (Executable event : events) {
                event.execute();
                awaitTransfers();
            }
        } finally {
            tellers.shutdown();
            await().atMost(PATIENCE).until(tellers::isTerminated);
        }
    }

    private void awaitTransfers() {
        int before = ledger.acknowledged();
        await().atMost(PATIENCE).until(() -> ledger.acknowledged() >= before + 100);
    }

    /** Lets the data shrink, which makes the cluster write a base. */
    private static void causeBase(ElastickvNode node, MeetingPlace place) throws IOException {
        List<Bytes> ballast = List.of(Workload.keys(7));
        ballast.forEach(key -> node.store().put(key, Workload.value(0, 900_000)));
        DisposableCluster.awaitShipped(node);
        long before = bases(place);
        ballast.forEach(node.store()::delete);
        awaitBases(place, before + 1);
    }

    private static void awaitBases(MeetingPlace place, long count) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(500)).until(() -> bases(place) >= count);
    }

    private static long bases(MeetingPlace place) throws IOException {
        return place.streams().stream()
                .filter(name -> name.contains("-base"))
                .map(name -> name.substring(0, name.lastIndexOf('-')))
                .distinct()
                .count();
    }

    /** Returns the node that ships the log, or null during an election. */
    private static ElastickvNode catalogLeader(DisposableCluster cluster) throws JMException {
        MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        for (ElastickvNode node : cluster.running()) {
            for (ObjectName bean :
                    beans.queryNames(new ObjectName("io.elastickv:group=catalog,node=" + node.name() + ",*"), null)) {
                if ("leader".equalsIgnoreCase(String.valueOf(beans.getAttribute(bean, "role")))) {
                    return node;
                }
            }
        }
        return null;
    }

    /** Exports the state of a moment, and reads the file as an import does. */
    private Map<Bytes, Bytes> restore(SavedStates saved, long momentMillis) throws IOException {
        Path file = root.resolve(momentMillis + ".backup");
        saved.exportTo(file, Instant.ofEpochMilli(momentMillis));
        Map<Bytes, Bytes> state = new HashMap<>();
        new BackupContents(NodeFiles.system(), file)
                .forEach((key, value, expiry) -> state.put(Bytes.copyOf(key), Bytes.copyOf(value)));
        Files.delete(file);
        return state;
    }
}
