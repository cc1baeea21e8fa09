package io.elastickv.embedded.internal.node;

import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.membership.Gossip;
import io.elastickv.embedded.internal.lifecycle.shipping.LogSource;
import io.elastickv.embedded.internal.lifecycle.shipping.WaitPolicy;
import io.elastickv.embedded.internal.lifecycle.shipping.WaitRule;
import io.elastickv.embedded.internal.node.LossRisks.Group;
import io.elastickv.embedded.internal.node.LossRisks.Help;
import io.elastickv.embedded.internal.node.LossRisks.Voter;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Derives the {@link LossRisks} from gossip, so that storage-less nodes get the same answer as members. Thread-safe.
 */
final class VoterSurvey {

    /** The attribute of a disposable node whose directory does not follow the rule for two voters (ADR 0082). */
    private static final String CONVERTED = "elastickv.converted";

    /** The attribute with the {@link WaitMode} of a node that is not disposable, and thus announces no promise. */
    private static final String WAIT_SETTING = "elastickv.wait-setting";

    private final NodeContext context;
    private final ShardMembers members;
    private final Gossip gossip;

    /** Adds the attributes that the other nodes' surveys need to this node's status. */
    VoterSurvey(NodeContext context, ShardMembers members, Gossip gossip) {
        this.context = context;
        this.members = members;
        this.gossip = gossip;
        NodeDirectory directory = context.directory();
        WaitMode mode = context.config().deployment().waitMode();
        if (context.config().meets() && directory != null && !directory.arbitratesPairs()) {
            gossip.attributes().put(CONVERTED, "true");
        } else if (!context.config().meets() && mode != WaitMode.NEVER) {
            gossip.attributes().put(WAIT_SETTING, mode.name());
        }
    }

    LossRisks risks(List<ShardInfo> shards) {
        NodeStatus own = gossip.own();
        List<Group> groups = new ArrayList<>();
        shards.forEach(shard -> groups.add(group("shard " + shard.id(), shard.id(), own)));
        if (!groups.isEmpty()) {
            groups.add(group("the catalog", Catalog.GROUP, own));
        }
        boolean awaitsBase = Stream.concat(
                        Stream.of(own), context.peers().others().stream().map(context.peers()::liveStatus))
                .anyMatch(status -> status != null && status.attributes().containsKey(LogSource.AWAITS_BASE));
        return new LossRisks(groups, context.version().isActive(ClusterFeature.GROUP_RECOVERY), awaitsBase);
    }

    private Group group(String name, int id, NodeStatus own) {
        Configuration committed = Objects.requireNonNullElse(members.of(id), Configuration.EMPTY);
        int voters = committed.voters().size();
        List<Voter> present = new ArrayList<>();
        boolean allWait = true;
        for (String voter : committed.voters()) {
            String node = MemberId.node(voter);
            NodeStatus status =
                    node.equals(context.config().name()) ? own : context.peers().liveStatus(node);
            if (status != null
                    && context.peers().isUp(node)
                    && !status.storageless()
                    && (committed.waits() || !status.attributes().containsKey(WaitRule.LEAVING))
                    && ShardMembers.isIn(voter, status.nodeId())) {
                present.add(new Voter(node, status.location(), help(status.attributes())));
                allWait &= mode(status.attributes()).appliesTo(voters);
            }
        }
        return new Group(name, voters, present, committed.waits() || (allWait && !present.isEmpty()));
    }

    private static Help help(Map<String, String> attributes) {
        // A founder promises to wait before it first reports whether it reaches the meeting place.
        boolean meets = attributes.containsKey(WaitRule.MEETS) || attributes.containsKey(WaitPolicy.ATTRIBUTE);
        if (!meets || !attributes.containsKey(Peers.DISPOSABLE)) {
            return Help.NONE;
        }
        return attributes.containsKey(CONVERTED) ? Help.LOG : Help.LOG_AND_PAIRS;
    }

    private static WaitMode mode(Map<String, String> attributes) {
        String announced = attributes.getOrDefault(WaitPolicy.ATTRIBUTE, attributes.getOrDefault(WAIT_SETTING, ""));
        return Stream.of(WaitMode.values())
                .filter(mode -> mode.name().equals(announced))
                .findFirst()
                .orElse(WaitMode.NEVER);
    }
}
