package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ChannelListener;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node that belongs to no cluster yet, and that therefore receives the messages of every cluster. */
final class UnformedNodeIT {

    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final RpcMethod<Boolean> STATUS = RpcMethod.confirmed(RpcMethods.NODE_STATUS, PATIENCE.toNanos());

    /** The node would pass the catalog on to the cluster that it enters, which may be another cluster. */
    @Test
    @BuiltInEngineOnly("only this engine has a catalog")
    void fetchesNoCatalog(@TempDir Path directory) throws Exception {
        List<PeerAddress> seeds = FreePorts.choose(2).stream()
                .map(port -> new PeerAddress("127.0.0.1", port))
                .toList();
        AtomicInteger fetches = new AtomicInteger();
        ChannelConfig config = ChannelConfig.builder("elastickv", "other", seeds.get(1), System.currentTimeMillis())
                .seeds(seeds)
                .build();
        byte[] status = new NodeStatus(
                        seeds.get(1).toString(),
                        "1".repeat(32),
                        false,
                        "",
                        7,
                        Map.of(),
                        List.of(),
                        Map.of(),
                        ClusterVersion.CURRENT,
                        NodeStatus.NO_CLOCK,
                        false,
                        "",
                        null)
                .encode();
        try (ClusterChannel other = new ClusterChannel(config, new Deaf());
                ElastickvNode node = Elastickv.builder()
                        .name("unformed")
                        .address("127.0.0.1", seeds.get(0).port())
                        .seeds(seeds.stream().map(PeerAddress::toString).toList())
                        .dataDirectory(directory)
                        .start()) {
            other.rpc().register(RpcMethods.CATALOG_CHANGES, (_, _, responder) -> {
                fetches.incrementAndGet();
                responder.reply(new byte[0]);
            });
            other.start();
            await().atMost(PATIENCE).until(() -> other.rpc().reaches(node.name()));

            // A fetch that one status causes is sent before the answer to the next status.
            for (int i = 0; i < 20; i++) {
                assertThat(STATUS.call(other.rpc(), node.name(), status).join().answer())
                        .isPresent();
            }

            assertThat(fetches).hasValue(0);
        }
    }

    private static final class Deaf implements ChannelListener {
        @Override
        public void groupMessage(String from, int groupId, ByteBuffer payload) {}

        @Override
        public void viewChanged(Set<String> joined, Set<String> left, Set<String> members) {}

        @Override
        public void peerReachable(String peer, boolean reachable) {}
    }
}
