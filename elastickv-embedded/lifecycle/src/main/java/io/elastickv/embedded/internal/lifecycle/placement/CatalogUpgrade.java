package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.membership.CatalogMirror;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.routing.UpgradeDelay;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.Collections;
import java.util.Map;

/** Connects the {@link UpgradeDelay} to this node's settings, its peers and its copy of the catalog. Thread-safe. */
final class CatalogUpgrade {
    final UpgradeDelay delay;
    private final NodeContext context;
    private final CatalogMirror catalog;

    CatalogUpgrade(NodeContext context, CatalogMirror catalog) {
        this.context = context;
        this.catalog = catalog;
        this.delay = context.config()
                .environment()
                .adapt(UpgradeDelay.class, context.router().upgradeDelay());
        delay.listen();
        if (context.config().deployment().waitMode() != WaitMode.NEVER) {
            delay.need(ClusterFeature.SHIPPED_LOG.version());
        }
    }

    /** Returns whether this node allows a later version than the active one. */
    boolean isPending() {
        return catalog.state().settings().version()
                < context.config().consensus().maxVersion();
    }

    /** Updates the delay, and passes this node's need to the catalog's leader. */
    void poll() {
        if (!isPending()) {
            return;
        }
        CatalogState known = catalog.state();
        Map<String, Integer> versions = versions();
        delay.observe(
                Collections.min(versions.values()),
                !known.settings().upgradeHeld()
                        && versions.keySet().containsAll(known.nodes().keySet()));
        ShardRoute route = context.router().route(Catalog.GROUP);
        delay.remind(route == null ? null : route.leader(), known.settings().version());
    }

    /** See {@link NodePlacement#hasStartingVersion}. */
    boolean hasStartingVersion() {
        CatalogState known = catalog.followed();
        int starting =
                delay.permitted(ClusterVersion.FIRST, Collections.min(versions().values()));
        return known.revision() > 0
                && (known.settings().version() >= starting || known.settings().upgradeHeld());
    }

    private Map<String, Integer> versions() {
        return context.peers().versions(context.config().consensus().maxVersion());
    }
}
