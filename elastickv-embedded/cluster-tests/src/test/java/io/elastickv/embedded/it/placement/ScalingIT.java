package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the cluster requests more nodes from the application under high load, and releases nodes under low load.
 */
@Tag("ci")
final class ScalingIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final Map<String, ElastickvNode> nodes = new ConcurrentHashMap<>();
    private final AtomicInteger names = new AtomicInteger(1);
    private final int firstPort = FreePorts.choose();

    private final NodeProvisioner provisioner = new NodeProvisioner() {
        @Override
        public void addNodes(int count, String reason) {
            for (int i = 0; i < count; i++) {
                start(names.incrementAndGet());
            }
        }

        @Override
        public void nodeReleased(String node) {
            ElastickvNode released = nodes.get(node);
            if (released != null) {
                // Close the node before removing it from the map. After the removal, the test may end and delete the
                // node's directory.
                released.close();
                nodes.remove(node);
            }
        }
    };

    private void start(int number) {
        String name = "n" + number;
        Elastickv builder = Elastickv.builder()
                .name(name)
                .address("127.0.0.1", number == 1 ? firstPort : FreePorts.choose())
                .storage(StorageEngine.HEAP)
                // Do not wait for the disk. The test needs more than 120 writes per second to make the cluster ask for
                // three nodes. On a slow disk, a single writer may not reach that rate.
                .durability(Durability.MEMORY)
                .replicationFactor(1)
                .requestTimeout(PATIENCE)
                .shards(4)
                .electionTimeout(Duration.ofMillis(500))
                .dataDirectory(directory.resolve(name))
                .scaling(
                        new ScalingPolicy(
                                100, 0.6, 1, 3, Duration.ofSeconds(2), Duration.ofSeconds(2), Duration.ofSeconds(4)),
                        provisioner);
        if (number > 1) {
            builder.join("127.0.0.1:" + firstPort);
        }
        nodes.put(name, builder.start());
    }

    @Test
    void nodesComeWithTheLoadAndGoWithIt() throws Exception {
        start(1);
        ElastickvNode first = nodes.get("n1");
        AtomicBoolean busy = new AtomicBoolean(true);
        AtomicInteger written = new AtomicInteger();
        Thread load = new Thread(() -> {
            while (busy.get()) {
                first.store().put(Bytes.utf8("k" + written.get() % 500), Bytes.utf8("v" + written.get()));
                written.incrementAndGet();
                // Limit the write rate. After a higher load, the measured moving average would take longer to fall
                // again.
                LockSupport.parkNanos(1_000_000);
            }
        });
        load.start();
        try {
            Awaitility.await("three nodes")
                    .atMost(PATIENCE)
                    .until(() -> nodes.size() == 3 && first.cluster().nodes().size() == 3);
            Awaitility.await("all keys").atMost(PATIENCE).until(() -> written.get() > 501);
        } finally {
            busy.set(false);
            load.join();
        }
        Awaitility.await("one node").atMost(PATIENCE).until(() -> nodes.size() == 1);
        assertThat(nodes).containsOnlyKeys("n1");
        int last = written.get() - 1;
        assertThat(last).isGreaterThan(500);
        for (int i = last - 499; i <= last; i++) {
            assertThat(first.store().get(Bytes.utf8("k" + i % 500)))
                    .as("key %d", i % 500)
                    .hasValueSatisfying(
                            value -> assertThat(value.value().toUtf8()).startsWith("v"));
        }
        nodes.values().forEach(ElastickvNode::close);
    }
}
