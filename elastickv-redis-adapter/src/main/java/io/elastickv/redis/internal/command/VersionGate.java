package io.elastickv.redis.internal.command;

import io.elastickv.api.UpgradeStatus;
import io.elastickv.api.internal.HiddenKeys;
import io.elastickv.api.internal.NodeInternals;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Decides whether the cluster's version allows a feature, and waits while the version is unknown. Thread-safe. */
final class VersionGate {

    /** The cluster version that introduced collections and hidden keys. */
    static final int COLLECTIONS_VERSION = 3;

    /** The cluster version that introduced the HyperLogLog commands. */
    static final int FOURTH_VERSION = 4;

    private final Server server;
    private final @Nullable NodeInternals internals;

    /** Whether this node has learned the cluster's version at least once. */
    private volatile boolean versionLearned;

    VersionGate(Server server, @Nullable NodeInternals internals) {
        this.server = server;
        this.internals = internals;
    }

    /** Returns whether this node knows that cluster version 4 is active. */
    boolean isFourthVersionActive() {
        return internals != null && internals.isFourthVersionActive();
    }

    /** Returns whether collections, scripts, messages and the databases 1 to 15 are available. */
    boolean supportsCollections() {
        return internals != null && internals.supportsCollections();
    }

    /**
     * Returns the node's internal operations.
     *
     * @param feature the feature that needs the operations, for the error message
     * @throws CommandException if cluster version 3 is not active
     */
    NodeInternals require(String feature) {
        if (internals == null || !internals.supportsCollections()) {
            throw needsVersion(COLLECTIONS_VERSION, feature);
        }
        return internals;
    }

    /** Returns the error for a feature that needs a cluster version which is not active. */
    static CommandException needsVersion(int version, String feature) {
        return new CommandException("ERR " + feature + " needs cluster version " + version
                + ", which is not active yet: finish the upgrade of all nodes");
    }

    /**
     * Returns a future that completes when this node knows that cluster version 4 is active. The future fails at once
     * if the upgrade is on hold or a node runs an older release.
     */
    CompletableFuture<?> whenFourthVersionActive(String feature) {
        NodeInternals node = internals;
        if (node == null) {
            return CompletableFuture.failedFuture(needsVersion(FOURTH_VERSION, feature));
        }
        return server.offLoop(() -> server.node().admin().upgradeStatus(server.timeout()))
                .thenCompose(status -> {
                    if (isBeforeUpgrade(status, FOURTH_VERSION)) {
                        throw needsVersion(FOURTH_VERSION, feature);
                    }
                    return node.awaitFourthVersion();
                });
    }

    /**
     * Returns a future that completes when the result of {@link #supportsCollections()} can be trusted. That result may
     * be wrongly false on a node that has just started, because the node does not know the cluster's version yet. The
     * future fails if the cluster is unavailable.
     *
     * <p>If {@code supportsCollections()} is false, this method reads the cluster's upgrade status. If the upgrade to
     * version 3 is on hold or a node runs an older release, false is the right result, and the future completes without
     * further waiting. In the other cases, this method asks the store to count some of its hidden (internal) keys, and
     * ignores the count. The request serves only as a way to wait, because the store delays it until this node knows
     * that version 3 is active.
     */
    CompletableFuture<?> whenVersionKnown() {
        NodeInternals node = internals;
        if (node == null || node.supportsCollections()) {
            return CompletableFuture.completedFuture(null);
        }
        return server.offLoop(() -> server.node().admin().upgradeStatus(server.timeout()))
                .thenCompose(status -> isBeforeUpgrade(status, COLLECTIONS_VERSION)
                        ? CompletableFuture.completedFuture(0L)
                        : node.size(HiddenKeys.SETTING).exceptionally(failure -> {
                            if (status.activeVersion() >= COLLECTIONS_VERSION) {
                                throw new CompletionException(failure);
                            }
                            return 0L; // The activation is waiting for a node that is down.
                        }));
    }

    /**
     * Like {@link #whenVersionKnown()}, but does not wait for an activation of version 3 that is still to come.
     * Commands that also work in earlier versions use this method, because an activation can be delayed by a node that
     * is down.
     *
     * @return a future of whether version 3 is inactive and cannot be activated at present, because the upgrade is on
     *     hold or a node runs an older release. The result is false if the version cannot be determined, because the
     *     application has wrapped the node.
     */
    CompletableFuture<Boolean> whenActiveVersionKnown() {
        NodeInternals node = internals;
        if (node == null || node.supportsCollections()) {
            return CompletableFuture.completedFuture(false);
        }
        return server.offLoop(() -> server.node().admin().upgradeStatus(server.timeout()))
                .thenCompose(status -> {
                    if (status.activeVersion() >= COLLECTIONS_VERSION) {
                        return node.size(HiddenKeys.SETTING).thenApply(ignored -> false);
                    }
                    versionLearned = true;
                    return CompletableFuture.completedFuture(isBeforeUpgrade(status, COLLECTIONS_VERSION));
                });
    }

    /**
     * Runs a handler once this node has learned the cluster's version. Only calls on a node that has just started have
     * to wait.
     */
    void handleWhenVersionLearned(Call call, Handler handler) {
        if (versionLearned || internals == null || internals.supportsCollections()) {
            handler.handle(call);
            return;
        }
        Futures.whenDone(whenActiveVersionKnown().thenRun(() -> handler.handle(call)), (done, failure) -> {
            if (failure != null) {
                call.fail(failure);
            }
        });
    }

    private static boolean isBeforeUpgrade(UpgradeStatus status, int wanted) {
        return status.activeVersion() < wanted
                && (status.held() || status.nodeVersions().values().stream().anyMatch(version -> version < wanted));
    }
}
