package io.elastickv.embedded.internal.client;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.concurrent.CompletableFuture;

/** Delays the operations that need cluster version 3 until the cluster has activated that version. */
public final class ThirdVersion {
    private static final long CHECK_NANOS = 50_000_000L;

    private ThirdVersion() {}

    /** Returns a future that completes when version 3 is active, and that fails after the store's timeout. */
    public static CompletableFuture<Boolean> await(Store store) {
        CompletableFuture<Boolean> active = new CompletableFuture<>();
        check(store, store.deadlineNanos(), active);
        return active;
    }

    private static void check(Store store, long deadlineNanos, CompletableFuture<Boolean> active) {
        if (store.hasEnded()) {
            active.completeExceptionally(new UnavailableException("the node is closed or has stopped serving"));
        } else if (store.isActive(ClusterVersion.THIRD)) {
            active.complete(true);
        } else if (deadlineNanos - store.nanoTime() < CHECK_NANOS) {
            active.completeExceptionally(
                    new UnavailableException("cannot run this operation yet because the operation needs all nodes on "
                            + ClusterVersion.describe(ClusterVersion.THIRD) + "; upgrade every node, start any nodes"
                            + " that are down, and resume the upgrade if it is on hold"));
        } else {
            store.after(CHECK_NANOS, () -> check(store, deadlineNanos, active));
        }
    }
}
