package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.replicas.control.ControlProtocol;
import io.elastickv.embedded.internal.replicas.control.OwnershipProtocol;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of the placement driver, which splits, merges and moves shards, to the leaders of the Raft groups.
 * Each request blocks for at most one second. Thread-safe.
 */
public final class ClusterActions implements Actions {

    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final Answer NO_LEADER = Answer.noLeader("no leader is known");

    /** The timeout for probing whether a node leads a group. A leader responds immediately. */
    private static final long PROBE_NANOS = 200_000_000L;

    private final IntFunction<@Nullable ShardRoute> routes;
    private final ControlProtocol control;
    private final IntFunction<List<String>> replicas;
    private final ClusterVersion version;
    private final Environment environment;

    /**
     * Creates an instance.
     *
     * @param routes returns a group's route, which names the last known leader
     * @param replicas returns the reachable nodes that could lead a group
     */
    public ClusterActions(
            IntFunction<@Nullable ShardRoute> routes,
            ControlProtocol control,
            IntFunction<List<String>> replicas,
            ClusterVersion version,
            Environment environment) {
        this.routes = routes;
        this.control = control;
        this.replicas = replicas;
        this.version = version;
        this.environment = environment;
    }

    private long deadline() {
        return environment.nanoTime() + TIMEOUT_NANOS;
    }

    /**
     * Returns the leader of a group, or null if it is unknown.
     *
     * <p>The request router normally knows a shard's leader. If the router does not know the shard at all, this method
     * asks the shard's replicas instead.
     *
     * <p>Near the end of a merge, the shard that is being emptied must stay reachable although it owns no slots. A
     * shard gives up the ownership of slots first, and may send their data afterwards. The merge's coordinator must
     * therefore still contact the shard, to confirm the merge and to request the data of the last slots. The request
     * router cannot help, because it forgets a shard as soon as the shard owns no slots.
     */
    private @Nullable String leader(int shard) {
        ShardRoute route = routes.apply(shard);
        if (route != null) {
            return route.leader();
        }
        for (String node : replicas.apply(shard)) {
            if (control.replication(node, shard, environment.nanoTime() + PROBE_NANOS) != null) {
                return node;
            }
        }
        return null;
    }

    @Override
    public Answer addReplica(int shard, String node) {
        return change(shard, new ReplicaProtocol.Change(shard, true, node));
    }

    @Override
    public Answer addLearner(int shard, String node) {
        return change(shard, new ReplicaProtocol.Change(shard, true, node, 0, true));
    }

    @Override
    public Answer removeReplica(int shard, String node, int leastVoters) {
        int limit = version.isActive(ClusterFeature.GUARDED_REMOVALS) ? leastVoters : 0;
        return change(shard, new ReplicaProtocol.Change(shard, false, node, limit, false));
    }

    private Answer change(int shard, ReplicaProtocol.Change change) {
        return askLeader(shard, leader -> control.change(leader, change, deadline()));
    }

    private Answer askLeader(int shard, Function<String, @Nullable Answer> request) {
        String leader = leader(shard);
        return leader == null ? NO_LEADER : answer(leader, request.apply(leader));
    }

    private static Answer answer(String leader, @Nullable Answer changed) {
        if (changed == null) {
            return Answer.noLeader("node " + leader + " does not answer");
        }
        return changed.state() == Answer.State.NO_LEADER
                ? Answer.noLeader("node " + leader + " is no longer the leader")
                : changed;
    }

    @Override
    public Answer transfer(int shard, String node) {
        String leader = leader(shard);
        if (leader == null) {
            return NO_LEADER;
        }
        if (leader.equals(node)) {
            // According to the local route, the node is already the leader, but the route may be outdated. Confirm the
            // leadership with a linearizable read on that node. The read succeeds only if a majority still follows the
            // node.
            return control.ownership(leader, shard, deadline()) != null
                    ? Answer.DONE
                    : Answer.noLeader("node " + node + " has not confirmed that it is the leader");
        }
        return control.transfer(leader, shard, node, deadline())
                ? Answer.later("node " + leader + " is transferring the leadership")
                : Answer.noLeader("node " + leader + " did not start the leadership transfer");
    }

    @Override
    public Answer split(int parent, long expectedEpoch, long epoch, int firstSlot, int child, long childEpoch) {
        var request = new OwnershipProtocol.Split(parent, expectedEpoch, epoch, firstSlot, child, childEpoch);
        return askLeader(parent, leader -> control.split(leader, request, deadline()));
    }

    @Override
    public @Nullable Ownership ownership(int shard) {
        String leader = leader(shard);
        return leader == null ? null : control.ownership(leader, shard, deadline());
    }

    @Override
    public Measure measure(int shard, int first) {
        Answer measured = askLeader(shard, leader -> control.measure(leader, shard, first, deadline()));
        return new Measure(measured, measured.isDone() ? Integer.parseInt(measured.text()) : -1);
    }

    @Override
    public Answer give(int shard, long expectedEpoch, long epoch, SlotRange piece, int to) {
        String leader = leader(shard);
        String targetLeader = leader(to);
        OwnershipProtocol.Give request = new OwnershipProtocol.Give(
                shard, expectedEpoch, epoch, piece.first(), piece.last(), to, targetLeader == null ? "" : targetLeader);
        return leader == null ? NO_LEADER : answer(leader, control.give(leader, request, deadline()));
    }

    @Override
    public Answer absorb(int shard, int from, long epoch, SlotRange piece) {
        String leader = leader(from);
        String targetLeader = leader(shard);
        if (leader == null || targetLeader == null) {
            return NO_LEADER;
        }
        var request = new OwnershipProtocol.Absorb(from, shard, epoch, piece.first(), piece.last(), targetLeader);
        return answer(leader, control.absorb(leader, request, deadline()));
    }

    @Override
    public Answer drop(int shard, long epoch) {
        return askLeader(shard, leader -> control.drop(leader, shard, epoch, deadline()));
    }

    @Override
    public Answer fence(int shard, long expectedEpoch, long epoch) {
        return askLeader(shard, leader -> control.fence(leader, shard, expectedEpoch, epoch, deadline()));
    }

    @Override
    public Answer removeShard(int shard, List<String> nodes) {
        long deadlineNanos = deadline();
        Answer all = Answer.DONE;
        for (String node : nodes) {
            Answer one = answer(node, control.removeShard(node, shard, deadlineNanos));
            all = one.isDone() ? all : one;
        }
        return all;
    }
}
