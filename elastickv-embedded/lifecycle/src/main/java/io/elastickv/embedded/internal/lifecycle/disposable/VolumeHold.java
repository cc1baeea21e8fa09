package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.shipping.Shipping;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the only member of a cluster from serving after a restart, until the shipper has compared the node's volume
 * with the log in the meeting place (ADR 0114). Thread-safe, but only the control thread may call {@link #tick}.
 */
final class VolumeHold {
    /** A node with a volume must start while its meeting place is down. */
    private static final long LONGEST_NANOS = 3_000_000_000L;

    private final NodeAccess access;
    private final Shipping shipping;
    private @Nullable Long openSinceNanos;
    private volatile boolean over;

    VolumeHold(NodeAccess access, Shipping shipping) {
        this.access = access;
        this.shipping = shipping;
        ClusterLayout layout =
                Objects.requireNonNull(access.context().directory()).layout();
        this.over = layout == null || layout.members().size() > 1;
    }

    boolean isOver() {
        return over;
    }

    /** Ends the hold if that is due, and returns whether the hold lasts. */
    boolean tick() {
        long now = access.context().config().environment().nanoTime();
        if (openSinceNanos == null && access.context().hosts().containsKey(Catalog.GROUP)) {
            openSinceNanos = now;
        }
        if (shipping.hasComparedReplicas() || (openSinceNanos != null && now - openSinceNanos >= LONGEST_NANOS)) {
            over = true;
        }
        return !over;
    }
}
