package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.plan.model.Loads;
import java.util.Map;
import java.util.Set;

/**
 * The placement driver's view of the running cluster. The view may be out of date. Implementations are thread-safe and
 * never block.
 */
public interface Observations {

    /**
     * Returns the replicas of all known Raft groups by group id. The result includes the group that stores the catalog
     * ({@code Catalog.GROUP}), and groups that the catalog does not list.
     */
    Map<Integer, ReplicaSet> members();

    /**
     * Returns the number of bytes that a new replica of each shard has to fetch, by shard id. A shard without an entry
     * counts as empty.
     */
    Map<Integer, Long> sizes();

    /** Returns the nodes that store data, by name. A node has no entry if no message has ever been received from it. */
    Map<String, ObservedNode> nodes();

    /**
     * Returns the highest {@link io.elastickv.embedded.internal.common.ClusterVersion} that all the given nodes
     * support. If at least one of the nodes is unreachable, returns the lowest cluster version instead.
     */
    int versionOf(Set<String> nodes);

    /** Returns the measured load of the nodes and shards. */
    Loads loads();
}
