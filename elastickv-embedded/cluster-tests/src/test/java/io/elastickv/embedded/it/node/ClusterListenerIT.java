package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ClusterListenerIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private Elastickv builder(String name, int port) {
        return Elastickv.builder()
                .name(name)
                .address("127.0.0.1", port)
                .shards(2)
                .replicationFactor(1)
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve(name));
    }

    @Test
    void whatAnOperatorDoesIsToldAndShown() {
        int first = FreePorts.choose();
        int second = FreePorts.choose();
        try (ElastickvNode node = builder("a", first).start()) {
            node.admin().setAutomation(Automation.REPAIRS, PATIENCE);
            List<ClusterEvent> events = new CopyOnWriteArrayList<>();
            ClusterListener listener = events::add;
            ClusterListener.Registration ended = node.cluster().subscribe(listener);
            ended.close();
            node.cluster().subscribe(listener);
            ended.close();

            try (ElastickvNode other =
                    builder("b", second).join("127.0.0.1:" + first).start()) {
                await().atMost(PATIENCE)
                        .until(() -> events.contains(new ClusterEvent.MemberLifecycleChanged(
                                "b", NodeInfo.Lifecycle.JOINING, NodeInfo.Lifecycle.ACTIVE)));
                int child = node.admin().splitShard(0, 100, PATIENCE);
                ClusterStatus status = node.cluster().status();
                assertThat(status.nodes()).extracting(ClusterStatus.Node::name).containsExactly("a", "b");
                assertThat(status.shards()).extracting(ClusterStatus.Shard::id).containsExactly(0, child, 1);
                node.admin().drainNode(other.name(), PATIENCE);
            }
            node.admin().setAutomation(Automation.OFF, PATIENCE);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(events)
                            .containsOnlyOnce(
                                    new ClusterEvent.MemberAdded("b", "127.0.0.1:" + second),
                                    new ClusterEvent.MemberRemoved("b"),
                                    new ClusterEvent.AutomationChanged(Automation.REPAIRS, Automation.OFF)));
            assertThat(events)
                    .contains(new ClusterEvent.NodeReachable("b"))
                    .anyMatch(event -> event instanceof ClusterEvent.OperationEnded end
                            && end.operation().kind() == OperationInfo.Kind.SPLIT_SHARD);
        }
    }
}
