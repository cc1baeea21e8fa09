package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.plan.Loads;
import java.util.Map;
import java.util.Set;

/** The driver's view of the running cluster, which may lag. Thread-safe; nothing blocks. */
public interface Observations {

    /**
     * The replicas of all groups that are known of, those of {@code Catalog.GROUP} and of groups the catalog does not
     * know included.
     */
    Map<Integer, ReplicaSet> members();

    /** What a new replica of a shard has to fetch, in bytes; 0 for a shard that is missing. */
    Map<Integer, Long> sizes();

    /** The nodes that store data, by name; one that is missing was never heard. */
    Map<String, ObservedNode> nodes();

    /**
     * What all of these nodes understand, as {@link io.elastickv.embedded.internal.common.ClusterVersion} counts it;
     * the first one as long as one of them is not heard.
     */
    int versionOf(Set<String> nodes);

    /** The loads. */
    Loads loads();
}
