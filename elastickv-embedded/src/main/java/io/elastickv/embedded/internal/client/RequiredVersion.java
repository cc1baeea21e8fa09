package io.elastickv.embedded.internal.client;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.concurrent.CompletableFuture;

/** Delays the operations that need a cluster version until the cluster has activated that version. */
public final class RequiredVersion {
    private static final long CHECK_NANOS = 50_000_000L;

    private RequiredVersion() {}

    /** Returns a future that completes when {@code version} is active, and that fails after the store's timeout. */
    public static CompletableFuture<Boolean> await(Store store, int version) {
        CompletableFuture<Boolean> active = new CompletableFuture<>();
        check(store, version, store.deadlineNanos(), active);
        return active;
    }

    private static void check(Store store, int version, long deadlineNanos, CompletableFuture<Boolean> active) {
        if (store.hasEnded()) {
            active.completeExceptionally(new UnavailableException("the node is closed or has stopped serving"));
        } else if (store.isActive(version)) {
            active.complete(true);
        } else if (deadlineNanos - store.nanoTime() < CHECK_NANOS) {
            active.completeExceptionally(
                    new UnavailableException("cannot run this operation yet because the operation needs all nodes on "
                            + ClusterVersion.describe(version) + "; upgrade every node, start any nodes"
                            + " that are down, and resume the upgrade if it is on hold"));
        } else {
            store.after(CHECK_NANOS, () -> check(store, version, deadlineNanos, active));
        }
    }
}
