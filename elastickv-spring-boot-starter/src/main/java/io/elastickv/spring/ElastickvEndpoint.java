package io.elastickv.spring;

import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.Readiness;
import io.elastickv.api.ShardInfo;
import java.util.List;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;

/** The Actuator endpoint {@code elastickv}: the cluster as this node sees it. Read-only. */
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
}
