package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.shipping.WaitRule;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.util.List;

/**
 * Moves leaderships away from a node that does not reach the meeting place while other nodes do. Such a node cannot
 * ship the log as the catalog's leader, and cannot serve any shard once it is fenced. Used only by the control thread.
 */
final class LeaderRetreat {
    static final long TICK_MILLIS = 1_000;

    /** The nodes notice the start and the end of a general outage at different times, which must not move leaders. */
    private static final int PATIENCE_TICKS = 3;

    private final NodeAccess node;
    private final RecordPoller poller;
    private long ticks;

    LeaderRetreat(NodeAccess node, RecordPoller poller) {
        this.node = node;
        this.poller = poller;
    }

    void tick() {
        boolean reaches = poller.reachesMeetingPlace();
        node.gossip().attributes().put(WaitRule.MEETS, Boolean.toString(reaches));
        List<String> successors = reaches || !node.logSource().ships()
                ? List.of()
                : node.context().peers().staying().stream()
                        .filter(this::reachesMeetingPlace)
                        .toList();
        ticks = successors.isEmpty() ? 0 : ticks + 1;
        if (ticks > PATIENCE_TICKS) {
            boolean fenced = node.context().config().deployment().disposable() && poller.isFenced();
            for (ShardHost host : node.context().hosts().values()) {
                if (host.isLeader() && (fenced || host.groupId() == Catalog.GROUP)) {
                    host.loop()
                            .executeUnlessEnded(() -> host.group().leadership().handOver(successors::contains));
                }
            }
        }
    }

    private boolean reachesMeetingPlace(String peer) {
        NodeStatus status = node.context().peers().liveStatus(peer);
        return status != null && Boolean.parseBoolean(status.attributes().get(WaitRule.MEETS));
    }
}
