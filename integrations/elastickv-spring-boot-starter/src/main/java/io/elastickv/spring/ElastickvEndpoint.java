package io.elastickv.spring;

import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.Readiness;
import io.elastickv.api.ShardInfo;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;

/** The read-only Actuator endpoint {@code elastickv}, which shows this node's view of the cluster. */
@Endpoint(id = "elastickv")
@ConditionalOnClass(Endpoint.class)
class ElastickvEndpoint {

    record Cluster(
            String clusterId,
            String node,
            boolean mayStop,
            Readiness readiness,
            List<NodeInfo> nodes,
            List<ShardInfo> shards,
            List<OperationInfo> operations) {}

    /**
     * The maximum time that a request to the {@code may-stop} endpoint waits. Kubernetes gives a pod 30 seconds to stop
     * by default, so this limit leaves 10 seconds for the shutdown itself.
     */
    private static final Duration STOP_PATIENCE = Duration.ofSeconds(20);

    private final ClusterView view;
    private final NodeProbes probes;

    ElastickvEndpoint(ElastickvNode node, NodeProbes probes) {
        this.view = node.cluster();
        this.probes = probes;
    }

    @ReadOperation
    Cluster cluster() {
        Readiness readiness = probes.readiness();
        return new Cluster(
                view.clusterId(),
                view.localNode(),
                readiness.mayStop(),
                readiness,
                view.nodes(),
                view.shards(),
                view.operations());
    }

    /**
     * Serves the {@code may-stop} endpoint, which a Kubernetes preStop hook calls. Kubernetes calls the hook only once,
     * so the request waits until the cluster can continue without this node, or until the time limit is reached.
     */
    @ReadOperation
    WebEndpointResponse<List<String>> probe(@Selector String question) {
        if (!question.equals("may-stop")) {
            return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
        }
        List<String> needed = probes.awaitDispensable(STOP_PATIENCE);
        return new WebEndpointResponse<>(
                needed,
                needed.isEmpty() ? WebEndpointResponse.STATUS_OK : WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE);
    }
}
