package io.elastickv.vertx;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.vertx.core.spi.cluster.ClusterManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.rules.ExternalResource;

/** Three members, and as many storageless nodes as the tests need. As a rule, it cleans up after each test. */
final class TestNodes extends ExternalResource {
    static final TestNodes NODES = new TestNodes();

    /** Runs the cluster for the duration of a suite. */
    static final ExternalResource CLUSTER = new ExternalResource() {
        @Override
        protected void before() {
            NODES.cluster = LocalCluster.builder()
                    .shards(2)
                    .requestTimeout(Duration.ofSeconds(20))
                    .startAndAwaitReady();
            NODES.nodes = new ArrayList<>(NODES.cluster.running());
        }

        @Override
        protected void after() {
            NODES.cluster.close();
        }
    };

    private final List<ClusterManager> managers = new ArrayList<>();
    private List<ElastickvNode> nodes;
    LocalCluster cluster;

    synchronized ClusterManager manager() {
        if (managers.size() == nodes.size()) {
            nodes.add(cluster.startClient("client" + nodes.size()));
        }
        var manager = new ElastickvClusterManager(
                nodes.get(managers.size()), Codecs.serializable(Object.class, "io.vertx.tests.**"));
        managers.add(manager);
        return manager;
    }

    @Override
    protected synchronized void after() {
        // Some of Vert.x's tests do not close all their instances.
        managers.stream()
                .filter(ClusterManager::isActive)
                .forEach(manager ->
                        ((ElastickvClusterManager) manager).vertx().close().await());
        managers.clear();
        cluster.store(0).keys().forEach(cluster.store(0)::delete);
    }
}
