package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a new disposable node from being ready until the node has all replicas that the planner gives it. The platform
 * stops an old instance as soon as the new one is ready. In a large cluster, the node waits for the copies that earlier
 * stops have made necessary. Thread-safe.
 */
final class NewcomerReadiness {

    /** The time without a copy after which no node has room for one. Exceeds the planner's own pauses. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(25);

    private final NodeAccess node;
    private final Environment environment;
    private volatile @Nullable Long joinedNanos;
    private volatile boolean complete;
    private volatile long lastCopy = -1;
    private volatile long lastCopyNanos;

    NewcomerReadiness(NodeAccess node) {
        this.environment = node.context().config().environment();
        this.node = node;
    }

    /** Returns what the node still lacks, or null if it is ready. A node that was ready once stays ready. */
    @Nullable
    String problem() {
        if (complete) {
            return null;
        }
        ClusterLayout layout = node.membership().layout();
        CatalogState catalog = node.placement().catalog().followed();
        if (layout == null || node.context().router().isHeld() || catalog.revision() == 0) {
            return "the node has not entered its cluster yet";
        }
        Long since = joinedNanos;
        if (since == null) {
            since = environment.nanoTime();
            joinedNanos = since;
        }
        // The planner gives up after the same time.
        boolean overdue = TimeUnit.NANOSECONDS.toMillis(environment.nanoTime() - since) >= HandOverRule.NEWCOMER_MILLIS;
        String problem = overdue ? null : missing(catalog);
        complete = problem == null;
        return problem;
    }

    private @Nullable String missing(CatalogState catalog) {
        NodeConfig config = node.context().config();
        CatalogNode self = catalog.nodes().get(config.name());
        if (self == null || self.lifecycle() == NodeState.Lifecycle.JOINING) {
            return "the cluster has not admitted the node yet";
        }
        long sinceJoinMillis = config.wallMillis().getAsLong() - self.sinceMillis();
        if (self.lifecycle() != NodeState.Lifecycle.ACTIVE
                || sinceJoinMillis >= HandOverRule.NEWCOMER_MILLIS
                || catalog.settings().automation() == AutomationSwitches.OFF
                || hasStoppedCopying(catalog)) {
            return null;
        }
        List<CatalogNode> staying = catalog.nodes().values().stream()
                .filter(member -> member.lifecycle() == NodeState.Lifecycle.ACTIVE)
                .filter(member -> node.context().peers().isUp(member.name()))
                .toList();
        int factor = catalog.settings().replicationFactor();
        List<Integer> wanted = new ArrayList<>();
        if (HandOverRule.newcomerTakesAll(staying.size(), factor)) {
            List<CatalogNode> successors =
                    staying.stream().filter(this::isOnProbation).toList();
            wanted.addAll(catalog.shards().keySet());
            wanted.removeIf(shard -> HandOverRule.hasEnoughSuccessors(copiesOn(successors, shard, catalog), factor));
        } else {
            List<String> incomplete = catalog.shards().keySet().stream()
                    .filter(shard -> copiesOn(staying, shard, catalog) < factor)
                    .map(GroupName::of)
                    .toList();
            if (!incomplete.isEmpty()) {
                return "the cluster is still copying " + incomplete;
            }
        }
        if (staying.size() <= 3) {
            wanted.add(Catalog.GROUP);
        }
        wanted.removeIf(group -> holds(group, catalog));
        return wanted.isEmpty()
                ? null
                : "the node is still taking its replicas of "
                        + wanted.stream().map(GroupName::of).toList();
    }

    private boolean isOnProbation(CatalogNode member) {
        long ageMillis = node.context().config().wallMillis().getAsLong() - member.sinceMillis();
        return node.context().peers().isLatecomer(member.name()) && ageMillis < HandOverRule.NEWCOMER_MILLIS;
    }

    /** Returns how many of the nodes have a complete copy of the shard. */
    private long copiesOn(List<CatalogNode> nodes, int shard, CatalogState catalog) {
        Configuration committed = node.membership().members().of(shard);
        if (committed == null) {
            return 0;
        }
        return committed.members().stream()
                .filter(member -> committed.isVoter(member) || !catalog.isAdding(shard, MemberId.node(member)))
                .filter(member -> nodes.stream().anyMatch(one -> one.name().equals(MemberId.node(member))))
                .count();
    }

    private boolean hasStoppedCopying(CatalogState catalog) {
        long last = catalog.past().stream()
                .filter(past -> copies(past.operation()))
                .mapToLong(PastOperation::id)
                .max()
                .orElse(0);
        if (last != lastCopy || !catalog.running().isEmpty()) {
            lastCopyNanos = environment.nanoTime();
            lastCopy = last;
        }
        return environment.nanoTime() - lastCopyNanos >= IDLE_NANOS;
    }

    private static boolean copies(Operation operation) {
        return operation instanceof Operation.OfReplicas change && change.adds() != null;
    }

    private boolean holds(int group, CatalogState catalog) {
        ShardHost host = node.context().hosts().get(group);
        Configuration committed = node.membership().members().of(group);
        if (host == null || committed == null || !committed.contains(host.member())) {
            return false;
        }
        int leastVoters = Math.min(2, catalog.settings().replicationFactor());
        return committed.isVoter(host.member())
                || (committed.voters().size() >= leastVoters
                        && !catalog.isAdding(group, node.context().config().name()));
    }
}
