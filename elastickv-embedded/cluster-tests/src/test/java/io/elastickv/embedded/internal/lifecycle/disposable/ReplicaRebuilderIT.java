package io.elastickv.embedded.internal.lifecycle.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.lifecycle.disposable.ReplicaRebuilder.Progress;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Passes assignments directly to the only node of a cluster, after stopping the group's replica. */
@Tag("extended")
final class ReplicaRebuilderIT {
    private static final int KEYS = 40;

    /** A key in the second quarter of the slots. */
    private static final Bytes LEFT = Bytes.utf8("{c}");

    @TempDir
    Path root;

    private DisposableCluster cluster;
    private EmbeddedNode node;
    private StorageEngine storage = StorageEngine.HEAP;

    private void startWithData() {
        cluster = new DisposableCluster(
                root,
                builder -> builder.shards(1)
                        .storage(storage)
                        .waitForMeetingPlace(MeetingPlaceWait.WHEN_ALONE)
                        .requestTimeout(PATIENCE));
        node = (EmbeddedNode) cluster.startReady(1).get(0);
        IntStream.range(0, KEYS).forEach(i -> node.store().put(Bytes.utf8("k" + i), LEFT));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"false, HEAP", "true, HEAP", "true, OFF_HEAP"})
    void rebuiltGroupsContinueTheLogAndSurviveARestartAndAHandOver(boolean fromLog, StorageEngine engine)
            throws IOException {
        storage = engine;
        startWithData();
        int child = node.admin().splitShard(0, KeySlot.COUNT / 2, PATIENCE);
        int grandchild = node.admin().splitShard(child, 3 * KeySlot.COUNT / 4, PATIENCE);
        long version = node.store().put(LEFT, LEFT);
        String base = cluster.base();
        List<Rebuild> rebuilds = Stream.of(grandchild, 0, Catalog.GROUP)
                .map(group -> new Rebuild(group, 100, 50, "", fromLog, false))
                .toList();

        for (Rebuild rebuild : rebuilds) {
            stopReplica(rebuild.group());
            assertThat(outcomeOf(rebuild)).isEqualTo(Progress.DONE);
            ShardHost host = node.hosts().get(rebuild.group());
            await().atMost(PATIENCE)
                    .until(() -> host.group().status().committedConfiguration().version() >= 100);
            assertThat(host.group().status().term()).isGreaterThanOrEqualTo(50);
        }

        assertThat(node.store().put(LEFT, LEFT))
                .as("the version, which a loss marker would raise")
                .isBetween(version + 1, version + 1_000);
        assertThat(cluster.base()).isEqualTo(base);
        restart();
        assertThat(rebuilds).map(this::outcomeOf).containsOnly(Progress.DONE);
        node.admin().mergeShards(child, PATIENCE);
        ElastickvNode successor = cluster.startReady(1).get(0);
        cluster.stop(List.of(node));
        assertThat(successor.store().size()).isEqualTo(KEYS + 1);
    }

    @Test
    void aRefusalOutlastsARestartAndKeepsTheReplicaForALossyRebuild() {
        startWithData();
        long version = node.store().put(LEFT, LEFT);
        assertThat(outcomeOf(new Rebuild(7, 100, 1, "", true, false))).isEqualTo(Progress.IMPOSSIBLE);
        assertThat(outcomeOf(new Rebuild(7, 200, 1, "", false, false))).isEqualTo(Progress.IMPOSSIBLE);
        cluster.intercept((method, name) -> {
            if (method.equals("readStream")) {
                throw new NoSuchFileException(name);
            }
        });
        Rebuild refused = new Rebuild(0, 100, 1, "", true, false);
        assertThat(outcomeOf(refused)).isEqualTo(Progress.DAMAGED);
        cluster.intercept((method, name) -> {});

        restart();

        assertThat(outcomeOf(refused)).isEqualTo(Progress.NO_ROOM);
        assertThat(outcomeOf(new Rebuild(0, Configuration.RECOVERY_VERSION_GAP, 1, "", false, true)))
                .isEqualTo(Progress.DONE);
        assertThat(node.store().put(LEFT, LEFT)).isGreaterThan(version + 1_000);
        assertThat(node.store().size()).isEqualTo(KEYS + 1);
    }

    private void stopReplica(int group) {
        await().atMost(PATIENCE)
                .until(() -> NodeInspection.unsettledChildren(node).isEmpty());
        ShardHost host = node.hosts().get(group);
        CompletableFuture.runAsync(host.group()::close, host.loop()::execute).join();
        if (group != Catalog.GROUP) {
            DisposableCluster.awaitShipped(node);
        }
    }

    private void restart() {
        String id = node.cluster().clusterId();
        // A node that has just reached its meeting place would leave its data there, and delete its directory.
        cluster.blind(node);
        NodeDeployment deployment = FieldSupport.EXTRACTION.fieldValue("deployment", NodeDeployment.class, node);
        await().atMost(PATIENCE).until(deployment::lacksMeetingPlace);
        cluster.crash(node);
        node = (EmbeddedNode) cluster.start(node.name(), cluster.directoryOf(node.name()), builder -> {});
        node.awaitReady(PATIENCE);
        assertThat(node.cluster().clusterId()).isEqualTo(id);
    }

    private Progress outcomeOf(Rebuild rebuild) {
        SavedData saved = FieldSupport.EXTRACTION.fieldValue("deployment.saved", SavedData.class, node);
        return await().atMost(PATIENCE)
                .until(() -> saved.rebuilder.advance(rebuild), progress -> progress != Progress.RUNNING);
    }
}
