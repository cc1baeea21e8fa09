package io.elastickv.embedded.internal.client;

import io.elastickv.api.internal.ClusterFeature;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** Delays the operations that need a cluster version until the cluster has activated that version. */
public final class RequiredVersion {

    private RequiredVersion() {}

    /** Returns a future that completes when {@code version} is active, and that fails after the store's timeout. */
    public static CompletableFuture<Boolean> await(Store store, int version) {
        return store.whenActive(featureOf(version));
    }

    static ClusterFeature featureOf(int version) {
        return Arrays.stream(ClusterFeature.values())
                .filter(feature -> feature.version() == version)
                .findFirst()
                .orElseThrow();
    }
}
