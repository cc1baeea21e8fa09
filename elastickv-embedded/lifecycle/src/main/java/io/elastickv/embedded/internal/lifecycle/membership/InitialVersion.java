package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.Collection;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tells whether a node that is new to its cluster still expects the version at which the cluster starts. Thread-safe.
 *
 * <p>Every founder computes the first revision of the catalog on its own, and the founders of all releases must get the
 * same result. That revision therefore has cluster version 1. The catalog's leader then commits the newest version that
 * all founders support, and a new node becomes ready only after it has received that version.
 */
public final class InitialVersion {

    /** Limits the wait, because a founder that this node reaches may be unreachable for the catalog's leader. */
    static final long MAX_WAIT_NANOS = 5_000_000_000L;

    private final IntSupplier active;
    private final BooleanSupplier allMembersUp;
    private final Supplier<Collection<Integer>> supported;
    private final LongSupplier nanos;
    private final long deadlineNanos;

    /**
     * Starts the wait.
     *
     * @param active returns the cluster version that this node uses
     * @param supported returns the newest version of this node and of each reachable node that has sent its status
     */
    public InitialVersion(
            IntSupplier active,
            BooleanSupplier allMembersUp,
            Supplier<Collection<Integer>> supported,
            LongSupplier nanos) {
        this.active = active;
        this.allMembersUp = allMembersUp;
        this.supported = supported;
        this.nanos = nanos;
        this.deadlineNanos = nanos.getAsLong() + MAX_WAIT_NANOS;
    }

    /**
     * Returns whether a version above 1 is still expected. No such version is expected while a member is down, because
     * that member may run release 0.0.1.
     */
    public boolean isPending() {
        return active.getAsInt() == ClusterVersion.FIRST
                && nanos.getAsLong() - deadlineNanos < 0
                && allMembersUp.getAsBoolean()
                && !supported.get().contains(ClusterVersion.FIRST);
    }
}
