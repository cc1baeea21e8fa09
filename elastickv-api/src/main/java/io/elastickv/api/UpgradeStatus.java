package io.elastickv.api;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * How far a rolling upgrade is. A cluster version is a number that grows with each release that brings new commands or
 * formats.
 *
 * @param activeVersion what the cluster uses; a library that understands less cannot take part any more
 * @param held whether {@link ClusterAdmin#holdUpgrade} keeps it so
 * @param nodeVersions by name, the latest version that each connected node would let be activated
 */
public record UpgradeStatus(int activeVersion, boolean held, Map<String, Integer> nodeVersions) {
    /** Copies the map, ordered by name. */
    public UpgradeStatus {
        nodeVersions = Collections.unmodifiableMap(new TreeMap<>(nodeVersions));
    }
}
