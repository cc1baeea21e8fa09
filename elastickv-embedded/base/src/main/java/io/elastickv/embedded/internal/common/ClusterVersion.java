package io.elastickv.embedded.internal.common;

import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.List;

/**
 * This node's view of the active cluster version. The cluster version determines which commands, records and messages
 * the nodes may use. Thread-safe.
 *
 * <p>During a rolling upgrade, the active version is the version that the oldest node supports. Once all nodes support
 * a newer version, the catalog (the cluster's replicated metadata) raises the active version. The active version is
 * never lowered (ADR 0018).
 */
public final class ClusterVersion {
    /** The cluster version of release 0.0.1, commit 4d3ea7a. */
    public static final int FIRST = 1;

    /** The cluster version of release 0.1.0, commit 385b628a. */
    public static final int SECOND = 2;

    /** The cluster version of release 0.2.0, commit d1ad5c86. */
    public static final int THIRD = 3;

    /** The cluster version of release 0.3.0, commit 79717b2a. */
    public static final int FOURTH = 4;

    /** The cluster version of release 0.4.0, commit 2607cb1f. */
    public static final int FIFTH = 5;

    /** The cluster version of release 0.5.0, commit 1845d72a. */
    public static final int SIXTH = 6;

    /** The name of the release that introduced each cluster version, starting with {@link #FIRST}. */
    private static final List<String> RELEASES = List.of("0.0.1", "0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0");

    /** The newest cluster version that this library supports. */
    public static final int CURRENT = RELEASES.size();

    private volatile int version = FIRST;

    /** Returns the name of a cluster version for use in messages. */
    public static String describe(int version) {
        String number = "cluster version " + version;
        return version < FIRST || version > CURRENT ? number : RELEASES.get(version - FIRST) + " (" + number + ")";
    }

    public int active() {
        return version;
    }

    /** Returns whether all members support the feature. */
    public boolean isActive(ClusterFeature feature) {
        return feature.isIn(version);
    }

    /** Records the version that the catalog reports. A lower version than the active one is ignored. */
    public synchronized void raise(int reported) {
        version = Math.max(version, reported);
    }
}
