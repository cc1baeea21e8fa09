package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.PortForward;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A restarted follower catches up over 100 Mbit/s links while the application keeps reading. */
@Timeout(240)
final class CatchUpIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final long LINK_BYTES_PER_SECOND = 100_000_000 / 8;
    private static final int NODES = 3;

    @TempDir
    Path directory;

    private final List<Integer> ports = FreePorts.choose(NODES);
    private final List<PortForward> links = new ArrayList<>();
    private final List<ElastickvNode> nodes = new ArrayList<>();
    private final ExecutorService readers = Executors.newCachedThreadPool();
    private final AtomicLong reads = new AtomicLong();
    private long checkpointBytes;

    @AfterEach
    void stop() throws IOException {
        readers.shutdownNow();
        nodes.forEach(ElastickvNode::close);
        for (PortForward link : links) {
            link.close();
        }
    }

    @Test
    void aFollowerBehindTheCompactedLogFetchesASnapshotWhileReadsContinue() throws IOException {
        checkpointBytes = 1 << 20;
        ElastickvNode leader = startCluster();
        int follower = stopAFollower(leader);
        for (int i = 0; i < 200; i++) {
            leader.store().put(Bytes.utf8("key"), Bytes.copyOf(new byte[100_000]));
        }
        await().atMost(PATIENCE).until(() -> leader.metrics().checkpointsWritten() > 2);

        restartUnderReads(leader, follower);

        assertThat(nodes.get(follower).metrics().snapshotsInstalled()).isPositive();
    }

    @Test
    void aFollowerIsSentAtMostTwiceTheEntriesThatItMissed() throws IOException {
        checkpointBytes = 1 << 30;
        ElastickvNode leader = startCluster();
        int follower = stopAFollower(leader);
        long missedBytes = 0;
        for (int i = 0; i < 1_000; i++) {
            int size = i % 10 == 0 ? 200_000 : 5_000;
            leader.store().put(Bytes.utf8("key" + i % 7), Bytes.copyOf(new byte[size]));
            missedBytes += size;
        }
        long before = carriedBytes();

        restartUnderReads(leader, follower);

        assertThat(nodes.get(follower).metrics().snapshotsInstalled()).isZero();
        assertThat(carriedBytes() - before).isBetween(missedBytes, 2 * missedBytes);
    }

    private ElastickvNode startCluster() throws IOException {
        for (int port : ports) {
            links.add(new PortForward(port, LINK_BYTES_PER_SECOND));
        }
        for (int i = 0; i < NODES; i++) {
            nodes.add(start(i));
        }
        nodes.forEach(node -> node.awaitReady(PATIENCE));
        // The planner would move the leadership in response to the load.
        await().atMost(PATIENCE)
                .ignoreException(ElastickvException.class)
                .untilAsserted(() -> nodes.get(0).admin().setAutomation(Automation.REPAIRS, PATIENCE));
        nodes.get(0).store().put(Bytes.utf8("first"), Bytes.utf8("value"));
        String leader = nodes.get(0).cluster().shards().get(0).leader().orElseThrow();
        return nodes.stream()
                .filter(node -> node.name().equals(leader))
                .findAny()
                .orElseThrow();
    }

    private ElastickvNode start(int i) {
        return Elastickv.builder()
                .name("n" + i)
                .address("127.0.0.1", links.get(i).port())
                .bindAddress("127.0.0.1", ports.get(i))
                .seeds(links.stream().map(link -> "127.0.0.1:" + link.port()).toList())
                .dataDirectory(directory.resolve("n" + i))
                .storage(StorageEngine.HEAP)
                .shards(1)
                .requestTimeout(PATIENCE)
                .checkpoints(checkpointBytes, 8 * checkpointBytes)
                // With this timeout, a heartbeat is due every 300 ms. Even on a busy machine, the test's reads come
                // more often than heartbeats.
                .electionTimeout(Duration.ofSeconds(3))
                .start();
    }

    private int stopAFollower(ElastickvNode leader) {
        int follower = (nodes.indexOf(leader) + 1) % NODES;
        nodes.get(follower).close();
        return follower;
    }

    private void restartUnderReads(ElastickvNode leader, int follower) {
        for (int i = 0; i < 2; i++) {
            readers.execute(() -> read(leader));
        }
        await().atMost(PATIENCE).until(() -> reads.get() > 200);
        ElastickvNode restarted = start(follower);
        nodes.set(follower, restarted);
        await().atMost(PATIENCE).ignoreException(ElastickvException.class).untilAsserted(() -> {
            List<ReplicaInfo> replicas = leader.cluster().replicas(0, PATIENCE);
            long last =
                    replicas.stream().mapToLong(ReplicaInfo::matchIndex).max().orElseThrow();
            assertThat(replicas).hasSize(NODES).allMatch(replica -> replica.matchIndex() == last);
        });
    }

    private void read(ElastickvNode node) {
        for (int i = 0; i < 100_000 && !Thread.currentThread().isInterrupted(); i++) {
            try {
                node.store().get(Bytes.utf8("absent"));
                reads.incrementAndGet();
            } catch (ElastickvException e) {
                // Ignore the failure: the node refuses reads while it closes, and the reads serve only to create load.
            }
            LockSupport.parkNanos(2_000_000);
        }
    }

    private long carriedBytes() {
        return links.stream().mapToLong(PortForward::carriedBytes).sum();
    }
}
