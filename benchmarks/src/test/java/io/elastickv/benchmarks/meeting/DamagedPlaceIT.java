package io.elastickv.benchmarks.meeting;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.meeting.PreparedPlace.Write;
import io.elastickv.benchmarks.meeting.RawStore.Damage;
import io.elastickv.benchmarks.meeting.RawStore.Part;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.SavedStates;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Deletes, truncates and flips each kind of stored object in real stores. Each cell of the matrix has its own copy of a
 * prepared meeting place. The cells mostly wait, so they run concurrently. The system property {@code meeting.cells} is
 * a regular expression that selects cells by their names.
 */
@Tag("ci")
final class DamagedPlaceIT {
    private static PreparedPlace.Stages stages;

    @TempDir
    Path root;

    private ExecutorService threads;
    private RawStore store;

    /** The time of the damage. A running cluster stops regularly right after the damage. */
    private enum Moment {
        RUNNING,
        STOPPED,
        CRASHED
    }

    private interface Target {
        Part findIn(MeetingPlace place) throws IOException;
    }

    /** Whether the next instance reports a loss, and the writes that it then serves. */
    private record Outcome(boolean lossReported, Set<Write> writes) {
        static Outcome intactUpTo(Write last) {
            return new Outcome(false, EnumSet.range(Write.IN_BASE, last));
        }

        static Outcome lossAfter(Write last) {
            return new Outcome(true, EnumSet.range(Write.IN_BASE, last));
        }
    }

    private record Row(Moment moment, String name, PreparedPlace contents, Target target, Outcome expected) {}

    @BeforeAll
    static void prepare(@TempDir Path directory) throws IOException {
        try (DisposableCluster cluster =
                new DisposableCluster(directory, builder -> builder.shards(1).requestTimeout(PATIENCE))) {
            stages = PreparedPlace.Stages.of(cluster);
        }
    }

    @AfterEach
    void closeStore() throws IOException {
        if (threads != null) {
            threads.shutdownNow();
        }
        if (store != null) {
            store.close();
        }
    }

    @TestFactory
    List<DynamicTest> damageInADirectoryEndsInAllDataOrInAReportedLoss() {
        store = new RawStore.Directory(root.resolve("places"));
        return start(commonRows(), 24);
    }

    @TestFactory
    @Tag("extended")
    List<DynamicTest> damageInABucketEndsInAllDataOrInAReportedLoss() throws IOException {
        store = RawStore.Bucket.launch();
        // The server needs much processor time for each request.
        return start(commonRows(), 12);
    }

    @TestFactory
    @Tag("extended")
    List<DynamicTest> damageInADatabaseEndsInAllDataOrInAReportedLoss() throws IOException {
        store = RawStore.Database.launch();
        List<Row> rows = commonRows();
        rows.addAll(streamRows("-chunk0", 0));
        rows.addAll(streamRows("-chunk1", 1));
        return start(rows, 20);
    }

    private static List<Row> commonRows() {
        Outcome intact = Outcome.intactUpTo(Write.LAST_SEGMENT);
        PreparedPlace stopped = stages.stopped();
        PreparedPlace crashed = stages.crashed();
        Target onlyBase = place -> Part.stream(stages.young().oldestSnapshot(), Part.WHOLE);
        List<Row> rows = new ArrayList<>(List.of(
                new Row(
                        Moment.CRASHED,
                        "tail",
                        crashed,
                        tailWith(Write.SECOND_TAIL),
                        Outcome.lossAfter(Write.FIRST_TAIL)),
                new Row(
                        Moment.CRASHED,
                        "last-tail",
                        crashed,
                        tailWith(Write.LAST_TAIL),
                        Outcome.lossAfter(Write.SECOND_TAIL)),
                new Row(
                        Moment.CRASHED,
                        "head",
                        crashed,
                        place -> Part.record("log"),
                        Outcome.lossAfter(Write.LAST_TAIL)),
                new Row(
                        Moment.CRASHED,
                        "segment",
                        crashed,
                        place -> Part.stream(crashed.segmentWith(Write.SECOND_SEGMENT), Part.WHOLE),
                        Outcome.lossAfter(Write.FIRST_SEGMENT)),
                new Row(
                        Moment.CRASHED,
                        "copy",
                        crashed,
                        place -> Part.record("log-copy"),
                        Outcome.intactUpTo(Write.LAST_TAIL)),
                new Row(
                        Moment.RUNNING,
                        "tail",
                        stopped,
                        tailWith(Write.FIRST_TAIL),
                        Outcome.intactUpTo(Write.FIRST_TAIL)),
                // A stop moves the batches of the tail into a segment.
                new Row(Moment.STOPPED, "tail", stopped, place -> Part.record("log-tail-0"), intact),
                new Row(
                        Moment.RUNNING,
                        "only-base",
                        stages.young(),
                        onlyBase,
                        new Outcome(false, Set.of(Write.IN_BASE, Write.FIRST_TAIL))),
                new Row(Moment.STOPPED, "only-base", stages.young(), onlyBase, new Outcome(true, Set.of()))));
        // Only this record says that the cluster has stopped regularly.
        rows.addAll(runningAndStopped("cluster", Part.record("cluster"), Outcome.lossAfter(Write.LAST_SEGMENT)));
        // The next instance cannot know that the copy is as new as the head was.
        rows.addAll(runningAndStopped("head", Part.record("log"), Outcome.lossAfter(Write.LAST_SEGMENT)));
        rows.addAll(runningAndStopped("copy", Part.record("log-copy"), intact));
        rows.addAll(runningAndStopped("spare", Part.stream(stopped.oldestSnapshot(), Part.WHOLE), intact));
        rows.addAll(streamRows("", Part.WHOLE));
        return rows;
    }

    private static List<Row> streamRows(String suffix, int chunk) {
        Part segment = Part.stream(stages.stopped().segmentWith(Write.SECOND_SEGMENT), chunk);
        Part snapshot = Part.stream(stages.stopped().snapshotWith(Write.IN_BASE), chunk);
        List<Row> rows = new ArrayList<>();
        rows.addAll(runningAndStopped("segment" + suffix, segment, Outcome.lossAfter(Write.FIRST_SEGMENT)));
        rows.addAll(runningAndStopped("snapshot" + suffix, snapshot, Outcome.intactUpTo(Write.LAST_SEGMENT)));
        return rows;
    }

    private static List<Row> runningAndStopped(String name, Part part, Outcome afterStop) {
        return List.of(
                new Row(Moment.RUNNING, name, stages.stopped(), place -> part, Outcome.intactUpTo(Write.FIRST_TAIL)),
                new Row(Moment.STOPPED, name, stages.stopped(), place -> part, afterStop));
    }

    private static Target tailWith(Write write) {
        return place -> Part.record(write.tailRecordIn(place));
    }

    private List<DynamicTest> start(List<Row> rows, int concurrentCells) {
        threads = Executors.newFixedThreadPool(concurrentCells);
        List<DynamicTest> cells = new ArrayList<>();
        for (Row row : rows) {
            for (Damage damage : Damage.values()) {
                String name = (row.moment + "-" + damage + "-" + row.name).toLowerCase(Locale.ROOT);
                if (name.matches(System.getProperty("meeting.cells", ".*"))) {
                    Future<Outcome> outcome = threads.submit(() -> run(name, row, damage));
                    cells.add(DynamicTest.dynamicTest(
                            name,
                            () -> assertThat(outcome)
                                    .as(name)
                                    .succeedsWithin(5, TimeUnit.MINUTES)
                                    .as(name)
                                    .isEqualTo(row.expected)));
                }
            }
        }
        return cells;
    }

    private Outcome run(String cell, Row row, Damage damage) throws Exception {
        MeetingPlace place = store.open(cell);
        row.contents.copyTo(place);
        try (ElastickvNode running = row.moment == Moment.RUNNING ? startNode(cell, "old", row) : null) {
            if (running != null) {
                Write.FIRST_TAIL.shipFrom(running);
            }
            store.damage(cell, row.target.findIn(place), damage);
        }
        Outcome outcome;
        try (ElastickvNode next = startNode(cell, "next", row)) {
            outcome = new Outcome(acceptAnyLoss(next), writesIn(next));
            await().atMost(PATIENCE)
                    .until(next.statistics()::acceptedLosses, losses -> losses == (outcome.lossReported ? 1 : 0));
            next.store().put(Bytes.utf8("afterwards"), Bytes.empty());
        }
        assertThat(SavedStates.in(place)
                        .exportTo(root.resolve(cell + ".backup"))
                        .entries())
                .as("the keys that the next instance has saved")
                .isEqualTo(outcome.writes.size() + 1);
        return outcome;
    }

    private ElastickvNode startNode(String cell, String role, Row row) {
        MeetingPlaceWait wait = row.moment == Moment.CRASHED ? MeetingPlaceWait.ALWAYS : MeetingPlaceWait.NEVER;
        return InstanceMain.builder(store.open(cell), wait, root.resolve(cell + "-" + role))
                .storage(StorageEngine.HEAP)
                .shards(1)
                .eventLoops(1)
                .requestTimeout(PATIENCE)
                .start();
    }

    /** Waits until the node is ready, and returns whether the node has first asked the operator to accept a loss. */
    private static boolean acceptAnyLoss(ElastickvNode node) {
        AtomicBoolean reported = new AtomicBoolean();
        node.cluster().subscribe(event -> reported.compareAndSet(false, event instanceof ClusterEvent.MajorityLost));
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(ElastickvException.class)
                .untilAsserted(() -> {
                    if (!reported.get()) {
                        node.awaitReady(Duration.ofSeconds(1));
                    }
                });
        if (reported.get()) {
            assertThat(node.admin().acceptLoss(PATIENCE)).isNotBlank();
            node.awaitReady(PATIENCE);
        }
        return reported.get();
    }

    private static Set<Write> writesIn(ElastickvNode node) {
        Set<Write> found = EnumSet.noneOf(Write.class);
        for (Write write : Write.values()) {
            node.store().get(write.key()).ifPresent(stored -> {
                assertThat(stored.value()).isEqualTo(write.value());
                found.add(write);
            });
        }
        return found;
    }
}
