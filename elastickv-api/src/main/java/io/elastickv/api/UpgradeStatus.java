package io.elastickv.api;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The progress of a rolling upgrade, as returned by {@link ClusterAdmin#upgradeStatus}. A <em>cluster version</em> is a
 * number that increases with each release that introduces new commands or data formats.
 *
 * @param activeVersion the cluster version in use; a node that supports only an older version cannot take part in the
 *     cluster
 * @param held whether {@link ClusterAdmin#holdUpgrade} is keeping the cluster at the active version
 * @param nodeVersions for each connected node, the highest cluster version that the node allows the cluster to use. The
 *     map's keys are node names.
 */
public record UpgradeStatus(int activeVersion, boolean held, Map<String, Integer> nodeVersions) {
    /**
     * Creates an instance with an unmodifiable copy of the map, sorted by node name.
     *
     * @param activeVersion the cluster version in use; a node that supports only an older version cannot take part in
     *     the cluster
     * @param held whether {@link ClusterAdmin#holdUpgrade} is keeping the cluster at the active version
     * @param nodeVersions for each connected node, the highest cluster version that the node allows the cluster to use.
     *     The map's keys are node names.
     */
    public UpgradeStatus {
        nodeVersions = Collections.unmodifiableMap(new TreeMap<>(nodeVersions));
    }
}
