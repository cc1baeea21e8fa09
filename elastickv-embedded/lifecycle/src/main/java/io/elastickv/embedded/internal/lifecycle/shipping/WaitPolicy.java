package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.directory.WaitMark;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when this node's replicas wait for the meeting place. A node that has <em>promised</em> to wait does so for
 * as long as its replicas exist, so the log may mark their groups. Thread-safe.
 */
public final class WaitPolicy {
    private static final Logger LOG = LoggerFactory.getLogger(WaitPolicy.class);
    public static final String ATTRIBUTE = "elastickv.waits";

    private static final int MAX_REMEMBERED = 256;

    private record Promise(String node, String directory, String mode) {}

    private final CopyOnWriteArrayList<Promise> remembered = new CopyOnWriteArrayList<>();
    private final NodeContext context;
    private final NodeDirectory directory;
    private volatile WaitMode chosen;
    private volatile boolean active;
    private volatile WaitMode promised;
    private volatile boolean deferred;

    WaitPolicy(NodeContext context) {
        NodeConfig.Deployment settings = context.config().deployment();
        this.context = context;
        this.directory = Objects.requireNonNull(context.directory());
        this.active = ClusterFeature.SHIPPED_LOG.isIn(directory.requiredVersion());
        this.promised = context.config().meets() ? WaitMark.read(directory) : WaitMode.NEVER;
        // With one replica, every shard waits anyway. The catalog has more replicas, and must wait too, or the log
        // would never be complete.
        WaitMode configured = settings.waitMode() == WaitMode.WHEN_ALONE
                        && context.config().placement().replicationFactor() == 1
                ? WaitMode.ALWAYS
                : settings.waitMode();
        this.chosen = Collections.max(List.of(promised, configured));
        if (chosen != configured) {
            LOG.warn(
                    "node {} keeps waitForMeetingPlace = {} until its next regular stop,"
                            + " because it has resumed a data directory with that setting",
                    context.config().name(),
                    chosen);
        }
    }

    /** Returns whether the node has a meeting place, and the cluster version permits the shipped log. */
    public boolean ships() {
        return context.config().deployment().meetingPlace() != null
                && (active || context.version().isActive(ClusterFeature.SHIPPED_LOG));
    }

    /** Notes that the cluster ships its log. A new member may have to rebuild the catalog before it has read it. */
    public void activate() {
        active = true;
    }

    /** Returns the mode that the node uses once the log is shipped. */
    public WaitMode chosen() {
        return chosen;
    }

    /** Raises the chosen mode to at least {@link WaitMode#WHEN_ALONE}. The next {@link #promise} makes it binding. */
    public synchronized void waitWhenAlone() {
        if (chosen == WaitMode.NEVER) {
            chosen = context.config().placement().replicationFactor() == 1 ? WaitMode.ALWAYS : WaitMode.WHEN_ALONE;
        }
    }

    WaitMode promised() {
        return promised;
    }

    WaitMode inForce() {
        WaitMode least = promised;
        return least == chosen || deferred || !ships() || context.router().isHeld() ? least : chosen;
    }

    /** Lets writes proceed until {@link #promise}, because an upgraded cluster is still writing its first base. */
    public void defer() {
        deferred = true;
    }

    /** Makes the chosen mode binding, and announces that in the node's attributes. Blocks. */
    public synchronized void promise(Map<String, String> attributes) throws IOException {
        if (promised != chosen) {
            if (context.config().meets()) {
                WaitMark.write(directory, chosen);
            }
            promised = chosen;
        }
        if (chosen != WaitMode.NEVER && context.config().meets()) {
            attributes.put(ATTRIBUTE, chosen.name());
        }
    }

    /** Suspends the promise of a node that has no replicas yet, because a founder writes before it can ship. */
    public synchronized void withdraw() {
        promised = WaitMode.NEVER;
    }

    /**
     * Returns the last promise that a replica's node has announced. The promise holds while the node is unreachable.
     */
    public WaitMode announcedBy(String member) {
        NodeStatus status = context.peers().lastStatus(MemberId.node(member));
        String announced = status != null && ShardMembers.isIn(member, status.nodeId())
                ? status.attributes().get(ATTRIBUTE)
                : remembered.stream()
                        .filter(promise -> promise.node.equals(MemberId.node(member))
                                && ShardMembers.isIn(member, promise.directory))
                        .map(Promise::mode)
                        .reduce((older, newer) -> newer)
                        .orElse(null);
        return Stream.of(WaitMode.values())
                .filter(mode -> mode.name().equals(announced))
                .findFirst()
                .orElse(WaitMode.NEVER);
    }

    /** Keeps a node's promise, because the node may return with a new directory while its old replicas are members. */
    void remember(String node) {
        NodeStatus status = context.peers().lastStatus(node);
        String mode = status == null ? null : status.attributes().get(ATTRIBUTE);
        if (status != null
                && mode != null
                && remembered.addIfAbsent(new Promise(node, status.nodeId(), mode))
                && remembered.size() > MAX_REMEMBERED) {
            remembered.remove(0);
        }
    }

    /**
     * Returns whether a replica's node stops serving a waiting group when the node cannot read the cluster's record.
     */
    boolean hasFence(String member) {
        return context.peers()
                        .disposableGraceMillis(
                                MemberId.node(member), context.config().disposableGraceMillis())
                > 0;
    }

    /** Returns whether the entries of any local replica wait. */
    public boolean isWaiting() {
        return promised == WaitMode.ALWAYS
                || context.hosts().values().stream()
                        .anyMatch(host -> host.group().shipping().isWaiting());
    }
}
