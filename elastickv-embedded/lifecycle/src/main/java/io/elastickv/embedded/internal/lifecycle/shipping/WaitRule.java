package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.node.base.Exposure;
import io.elastickv.embedded.internal.node.base.Location;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Applies {@link Exposure} to the configurations that this node proposes as a leader (ADR 0096). Thread-safe. */
public final class WaitRule {
    /** The attribute in which a node with a meeting place announces whether that place answers. */
    public static final String MEETS = Peers.MEETS;
    /** The attribute of a stopping node that may have to leave before its replicas are copied. */
    public static final String LEAVING = "elastickv.leaving";

    private final NodeContext context;
    private final WaitPolicy policy;
    private volatile BooleanSupplier canShip = () -> false;
    private volatile boolean recordHasZones;
    private volatile boolean leaving;

    WaitRule(NodeContext context, WaitPolicy policy) {
        this.context = context;
        this.policy = policy;
    }

    /** Sets the test for whether waiting writes could proceed at present. */
    public void beginWaitingOnlyIf(BooleanSupplier condition) {
        canShip = condition;
    }

    /** Notes how many zones the cluster's record has seen recently. */
    public void onZones(int zones) {
        recordHasZones = zones > 1;
    }

    /** Makes this node's groups stop relying on this node, and announces that in the node's attributes. */
    public void leave(Map<String, String> attributes) {
        leaving = true;
        attributes.put(LEAVING, "true");
    }

    Optional<Configuration> decide(Configuration now, Configuration next) {
        boolean waits = mustWait(next);
        if (!waits || waitsAlready(next) || canShip.getAsBoolean()) {
            return Optional.of(next.waiting(waits));
        }
        // Without the meeting place, a group that is exposed already can become safe only by changing its members.
        boolean changesMembers =
                !now.voters().equals(next.voters()) || !now.learners().equals(next.learners());
        return changesMembers && mustWait(now) ? Optional.of(next) : Optional.empty();
    }

    /** Returns whether a group waits without need, or must begin to wait. */
    public boolean isOutdated(Configuration committed) {
        return mustWait(committed) ? !waitsAlready(committed) : committed.waits();
    }

    /** Returns whether a group's entries wait while this node leads the group. */
    public boolean waitsAlready(Configuration members) {
        return members.waits() || policy.promised().appliesTo(members.voters().size());
    }

    private boolean mustWait(Configuration members) {
        if (policy.chosen() == WaitMode.NEVER) {
            return false;
        }
        if (policy.promised() == WaitMode.NEVER || !context.version().isActive(ClusterFeature.GROUP_RECOVERY)) {
            return members.waits(); // The log may have no base yet.
        }
        // Any node may come to lead the catalog, and must then ship the log.
        return (policy.promised() == WaitMode.ALWAYS || exposureOf(members).mustWait(zonesCount()))
                && dataNodes().allMatch(status -> status.attributes().containsKey(MEETS));
    }

    private Exposure exposureOf(Configuration members) {
        List<Location> staying = new ArrayList<>();
        for (String voter : members.voters()) {
            String node = MemberId.node(voter);
            // An absent voter of a waiting group may have left in reliance on the waiting.
            NodeStatus status = members.waits()
                    ? context.peers().liveStatus(node)
                    : context.peers().lastStatus(node);
            if (ShardMembers.isIn(
                    voter, Objects.requireNonNull(context.directory()).nodeId())) {
                if (!leaving) {
                    staying.add(context.config().placement().location());
                }
            } else if (status != null && ShardMembers.isIn(voter, status.nodeId())) {
                if (!status.attributes().containsKey(LEAVING)) {
                    staying.add(status.location());
                }
            } else if (!members.waits()) {
                staying.add(Location.UNKNOWN);
            }
        }
        return new Exposure(members.voters().size(), staying);
    }

    /** Returns whether the cluster has, or has recently had, instances in more than one zone. */
    public boolean zonesCount() {
        return recordHasZones
                || Stream.concat(
                                        Stream.of(context.config().placement().zone()),
                                        dataNodes().map(NodeStatus::zone))
                                .filter(zone -> !zone.isEmpty())
                                .distinct()
                                .count()
                        > 1;
    }

    private Stream<NodeStatus> dataNodes() {
        return context.peers().others().stream()
                .map(context.peers()::liveStatus)
                .filter(Objects::nonNull)
                .filter(status -> !status.storageless());
    }
}
