package io.elastickv.jgroupsraft.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.engine.replica.HostedReplica;
import io.elastickv.jgroupsraft.JGroupsTestEngine;
import io.elastickv.jgroupsraft.internal.node.JGroupsRaftNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests checkpoints, snapshots and leader changes through the public API, with a checkpoint every 64 KiB of log. */
@Tag("slow")
@Tag("ci")
class ReplicaClusterTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static LocalCluster cluster;

    private int leader;
    private int follower;

    @BeforeAll
    static void start() {
        cluster = JGroupsTestEngine.cluster()
                .storage(StorageEngine.OFF_HEAP)
                .requestTimeout(PATIENCE)
                .customize((node, builder) -> builder.checkpoints(64 << 10, 512 << 20))
                .startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void findLeader() {
        cluster.heal();
        cluster.awaitReady();
        leader = cluster.awaitLeaderAmong(0, Set.of(0, 1, 2));
        follower = (leader + 1) % 3;
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10));
    }

    /**
     * Waits until the nodes have removed from their logs all entries that they had applied when this method was called.
     * Counting checkpoints would not be enough, because a node keeps entries that another node may still need.
     */
    private static void awaitCompaction(List<ElastickvNode> nodes) {
        List<HostedReplica> replicas = nodes.stream()
                .map(node -> ((JGroupsRaftNode) node).shard().replica())
                .toList();
        long applied = replicas.stream()
                .mapToLong(replica -> replica.status().appliedIndex())
                .max()
                .orElseThrow();
        // The margin covers entries that a cut-off node has received but that these nodes have not applied yet.
        await().until(() ->
                replicas.stream().allMatch(replica -> replica.status().firstIndex() > applied + 100));
    }

    /** Returns the node's own copy of all keys, with their versions, which derive from the command index. */
    private static Map<Bytes, VersionedValue> contents(ElastickvNode node) {
        Map<Bytes, VersionedValue> contents = new HashMap<>();
        for (Bytes key : node.store().keys()) {
            node.store().get(key, ReadConsistency.local()).ifPresent(value -> contents.put(key, value));
        }
        return contents;
    }

    private static void assertSameContents(ElastickvNode one, ElastickvNode other) {
        await().until(() -> !contents(one).isEmpty() && contents(one).equals(contents(other)));
    }

    @Test
    void aLaggingMemberCatchesUpBySnapshotUnderLoad() {
        try (Incrementers load = new Incrementers(cluster.store(leader), "lagging")) {
            load.awaitMore(50);
            cluster.crash(follower);
            awaitCompaction(cluster.running());

            ElastickvNode restarted = cluster.restart(follower);

            await().until(() -> restarted.metrics().snapshotsInstalled() > 0);
            restarted.awaitReady(PATIENCE);
            load.awaitMore(50);
        }
        assertSameContents(cluster.node(follower), cluster.node(leader));
    }

    @Test
    void aNewMemberCatchesUpBySnapshotUnderLoad() {
        ElastickvNode joined;
        try (Incrementers load = new Incrementers(cluster.store(follower), "joining")) {
            awaitCompaction(cluster.running());

            joined = cluster.startJoining("n3");
            joined.awaitReady(PATIENCE);
            cluster.node(leader).admin().addReplica(0, "n3", PATIENCE);

            load.awaitMore(50);
        }
        assertThat(joined.metrics().snapshotsInstalled()).isPositive();
        assertSameContents(joined, cluster.node(leader));
        cluster.node(leader).admin().removeReplica(0, "n3", PATIENCE);
        joined.close();
    }

    @Test
    void allMembersRestartFromACheckpointAndTheLog() {
        try (Incrementers load = new Incrementers(cluster.store(leader), "restart")) {
            awaitCompaction(cluster.running());
            load.awaitMore(10);
        }
        long lastVersion = cluster.store(leader).put(Bytes.utf8("last"), Bytes.utf8("before"));
        Map<Bytes, VersionedValue> before = contents(cluster.node(leader));

        List.of(0, 1, 2).forEach(cluster::crash);
        List.of(0, 1, 2).forEach(cluster::restart);
        cluster.awaitReady();

        for (ElastickvNode node : cluster.running()) {
            await().until(() -> contents(node).equals(before));
        }
        assertThat(cluster.store(follower).put(Bytes.utf8("last"), Bytes.utf8("after")))
                .isGreaterThan(lastVersion);
    }

    @Test
    void incrementsAreAppliedExactlyOnceAcrossLeaderChanges() {
        try (Incrementers onLeader = new Incrementers(cluster.store(leader), "on-leader");
                Incrementers onFollower = new Incrementers(cluster.store(follower), "on-follower")) {
            for (int change = 0; change < 2; change++) {
                onLeader.awaitMore(50);
                onFollower.awaitMore(50);
                int old = cluster.awaitLeaderAmong(0, Set.of(0, 1, 2));
                cluster.isolate(old);
                cluster.awaitLeaderAmong(0, Set.of((old + 1) % 3, (old + 2) % 3));
                cluster.heal();
            }
            onLeader.awaitMore(50);
        }
        assertSameContents(cluster.node(follower), cluster.node(leader));
    }

    @Test
    void aDeposedLeaderWithPendingWritesCatchesUpBySnapshot() {
        ElastickvNode deposed = cluster.node(leader);
        long installed = deposed.metrics().snapshotsInstalled();
        try (Incrementers onLeader = new Incrementers(deposed.store(), "deposed");
                Incrementers onFollower = new Incrementers(cluster.store(follower), "majority")) {
            onLeader.awaitMore(50);
            cluster.isolate(leader);
            onFollower.awaitMore(50);
            // Write enough data that the isolated old leader can catch up only through a snapshot. Compacting the new
            // leader's log is not sufficient: when the partition heals, JGroups redelivers all entries that were
            // already sent to the old leader. However, a leader stops sending once a certain amount is unacknowledged.
            // Write more than that amount, so that some entries are compacted without ever being sent.
            Bytes filler = Bytes.utf8("filler");
            for (int i = 0; i < 80; i++) {
                cluster.store(follower).put(filler, Bytes.copyOf(new byte[64 << 10]));
            }
            cluster.store(follower).delete(filler);
            awaitCompaction(List.of(cluster.node(follower), cluster.node((leader + 2) % 3)));

            cluster.heal();

            await().until(() -> deposed.metrics().snapshotsInstalled() > installed);
            onLeader.awaitMore(50);
        }
        assertSameContents(deposed, cluster.node(follower));
    }

    @Test
    void backupsAndCheckpointsTakeTurnsUnderLoad(@TempDir Path directory) {
        try (Incrementers load = new Incrementers(cluster.store(leader), "backup")) {
            long checkpoints = cluster.node(leader).metrics().checkpointsWritten();
            for (int i = 0; i < 3; i++) {
                load.awaitMore(100);
                Path file = directory.resolve("backup-" + i);
                cluster.node(follower).backups().exportTo(file, PATIENCE);
                assertThat(cluster.node(follower).backups().verify(file).entries())
                        .isGreaterThan(50);
            }
            await().until(() -> cluster.node(leader).metrics().checkpointsWritten() > checkpoints);
        }
    }
}
