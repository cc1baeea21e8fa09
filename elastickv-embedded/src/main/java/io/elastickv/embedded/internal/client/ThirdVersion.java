package io.elastickv.embedded.internal.client;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.concurrent.CompletableFuture;

/** The {@link RequiredVersion} of queues, topics, sets and the other services of cluster version 3. */
public final class ThirdVersion {
    private ThirdVersion() {}

    /** Returns a future that completes when version 3 is active, and that fails after the store's timeout. */
    public static CompletableFuture<Boolean> await(Store store) {
        return RequiredVersion.await(store, ClusterVersion.THIRD);
    }
}
