package io.elastickv.jgroupsraft.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.engine.replica.HostedReplica;
import io.elastickv.embedded.internal.engine.replica.HostedShard;
import io.elastickv.jgroupsraft.JGroupsTestEngine;
import io.elastickv.jgroupsraft.internal.node.JGroupsRaftNode;
import io.elastickv.jgroupsraft.internal.protocol.SafeRaft;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the replica uses jgroups-raft's log and its ReadIndex rounds, on three running nodes. */
class ReplicaProtocolTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes VALUE = Bytes.utf8("value");

    private static LocalCluster cluster;

    private int leader;
    private int follower;

    @BeforeAll
    static void start() {
        cluster = JGroupsTestEngine.cluster()
                .electionTimeout(Duration.ofSeconds(2))
                .requestTimeout(PATIENCE)
                .startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void findLeader() {
        cluster.awaitReady();
        leader = cluster.awaitLeaderAmong(0, Set.of(0, 1, 2));
        follower = (leader + 1) % 3;
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10));
    }

    private static SafeRaft raft(int node) {
        return ((JGroupsRaftNode) cluster.node(node)).raft();
    }

    private static HostedShard shard(int node) {
        return ((JGroupsRaftNode) cluster.node(node)).shard();
    }

    @Test
    void theCommandsOfOneLoopIterationShareALogEntry() {
        cluster.store(leader).put(Bytes.utf8("opens-the-session"), VALUE);
        HostedReplica replica = shard(leader).replica();
        long commands = replica.appliedCommands();
        long entries = replica.appliedEntries();

        // Block the event loop while the puts are submitted, so that the loop handles all puts in a single iteration.
        CompletableFuture<Void> release = new CompletableFuture<>();
        replica.loop().execute(release::join);
        List<CompletableFuture<Long>> puts = IntStream.range(0, 500)
                .mapToObj(i -> cluster.store(leader).async().put(Bytes.utf8("batched-" + i), VALUE))
                .toList();
        release.complete(null);

        assertThat(puts.stream().map(CompletableFuture::join)).doesNotHaveDuplicates();
        assertThat(replica.appliedCommands() - commands).isGreaterThanOrEqualTo(500);
        assertThat(replica.appliedEntries() - entries).isLessThan(20);
    }

    @Test
    void readsOnAllNodesSeeTheLatestWriteWithoutUsingTheLog() {
        Bytes key = Bytes.utf8("read");
        long before = raft(leader).lastAppended();
        for (int i = 0; i < 30; i++) {
            long version = cluster.store(leader).put(key, VALUE);
            for (ElastickvNode node : cluster.running()) {
                assertThat(node.store().get(key).orElseThrow().version()).isEqualTo(version);
            }
        }
        // The node's own housekeeping may add a few entries.
        assertThat(raft(leader).lastAppended() - before).isBetween(30L, 45L);
    }

    @Test
    void aFollowerExpiresKeysByTheLeadersClock() {
        Bytes key = Bytes.utf8("expiring");
        cluster.store(leader).put(key, VALUE, PutOptions.defaults().expireAfter(Duration.ofMinutes(10)));
        cluster.setClockOffset(follower, Duration.ofHours(1));
        try {
            assertThat(cluster.store(follower).get(key)).isPresent();
        } finally {
            cluster.setClockOffset(follower, Duration.ZERO);
        }
    }

    @Test
    void theSnapshotOperationWritesACheckpointAndCompactsTheLog() throws Exception {
        Bytes key = Bytes.utf8("snapshot");
        long version = cluster.store(follower).put(key, VALUE);
        cluster.store(follower).get(key);
        long applied = shard(follower).replica().status().appliedIndex();

        raft(follower).snapshot();

        assertThat(cluster.node(follower).metrics().checkpointsWritten()).isPositive();
        await().until(() -> raft(follower).firstIndex() >= applied);
        Bytes onlyInLog = Bytes.utf8("after-snapshot");
        cluster.store(follower).put(onlyInLog, VALUE);
        cluster.store(follower).get(onlyInLog);
        cluster.stop(follower);
        ElastickvNode restarted = cluster.restart(follower);
        assertThat(shard(follower).replica().status().appliedIndex()).isGreaterThan(applied);
        assertThat(restarted.store().get(onlyInLog, ReadConsistency.local())).isPresent();
        assertThat(restarted.store().get(key, ReadConsistency.local()))
                .hasValueSatisfying(found -> assertThat(found.version()).isEqualTo(version));
        assertThat(restarted.metrics().snapshotsInstalled()).isZero();
    }

    @Test
    void allReplicasSkipAForeignEntry() {
        Bytes key = Bytes.utf8("after-foreign");
        long before = raft(leader).commitIndex();

        raft(leader).propose(raft(leader).status().term(), new byte[] {1, 2, 3, 4, 5, 6, 7}, null);

        await().until(() -> raft(leader).commitIndex() > before);
        long version = cluster.store(follower).put(key, VALUE);
        for (ElastickvNode node : cluster.running()) {
            assertThat(node.store().get(key).orElseThrow().version()).isEqualTo(version);
        }
    }

    @Test
    void aReplicaWhoseStateMachineThrowsStopsAndRecoversByARestart() {
        Bytes key = Bytes.utf8("after-failure");
        HostedShard shard = shard(follower);
        SafeRaft raft = raft(follower);
        // Make the state machine fail by advancing its index to the maximum. The next command then has a lower index,
        // and the state machine refuses the command.
        shard.loop().execute(() -> shard.stateMachine().skip(Long.MAX_VALUE));

        long version = cluster.store(leader).put(key, VALUE);

        await().until(() -> shard.replica().status().failed());
        // The protocol records no failure if the node disconnects before the protocol's thread has seen the error.
        await().untilAsserted(() -> assertThatThrownBy(raft.readIndex()::join).hasMessageContaining("has stopped"));
        await().untilAsserted(
                        () -> assertThatThrownBy(() -> cluster.store(follower).get(key))
                                .isInstanceOf(ElastickvException.class)
                                .hasMessageContaining("has stopped serving"));
        cluster.stop(follower);
        assertThat(cluster.restart(follower).store().get(key).orElseThrow().version())
                .isEqualTo(version);
    }
}
