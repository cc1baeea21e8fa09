package io.elastickv.embedded.internal.node.placement;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.node.base.Waiting;
import io.elastickv.embedded.internal.node.control.ControlProtocol;
import io.elastickv.embedded.internal.node.control.OwnershipProtocol;
import io.elastickv.embedded.internal.node.control.ReplicaProtocol;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Asks the leaders of groups to change them. Thread-safe; blocks for at most a second. */
public final class ClusterActions implements Actions {

    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final Answer NO_LEADER = Answer.noLeader("no leader is known");

    /** A node that leads a group answers that at once. */
    private static final long LOOK_NANOS = 200_000_000L;

    private final IntFunction<@Nullable ShardRoute> routes;
    private final ControlProtocol control;
    private final IntFunction<List<String>> replicas;
    private final Waiting waiting;

    /**
     * @param routes what is known of who leads a group
     * @param replicas the nodes that may lead a group and can be reached
     */
    public ClusterActions(
            IntFunction<@Nullable ShardRoute> routes,
            ControlProtocol control,
            IntFunction<List<String>> replicas,
            Waiting waiting) {
        this.routes = routes;
        this.control = control;
        this.replicas = replicas;
        this.waiting = waiting;
    }

    private long deadline() {
        return waiting.nanos() + TIMEOUT_NANOS;
    }

    /**
     * Who leads a group. The router forgets a shard as soon as it owns nothing, but one that was merged away still has
     * to be asked whether it was, and to give what it has.
     */
    private @Nullable String leader(int shard) {
        ShardRoute route = routes.apply(shard);
        if (route != null) {
            return route.leader();
        }
        for (String node : replicas.apply(shard)) {
            if (control.replication(node, shard, waiting.nanos() + LOOK_NANOS) != null) {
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
    public Answer removeReplica(int shard, String node) {
        return change(shard, new ReplicaProtocol.Change(shard, false, node));
    }

    private Answer change(int shard, ReplicaProtocol.Change change) {
        String leader = leader(shard);
        return leader == null ? NO_LEADER : answer(leader, control.change(leader, change, deadline()));
    }

    private static Answer answer(String leader, @Nullable Answer changed) {
        if (changed == null) {
            return Answer.noLeader("node " + leader + " does not answer");
        }
        return changed.state() == Answer.State.NO_LEADER
                ? Answer.noLeader("node " + leader + " does not lead it any more")
                : changed;
    }

    @Override
    public Answer transfer(int shard, String node) {
        String leader = leader(shard);
        if (leader == null) {
            return NO_LEADER;
        }
        if (leader.equals(node)) {
            // What is known here may be of long ago: who leads can confirm it, with a majority.
            return control.ownership(leader, shard, deadline()) != null
                    ? Answer.DONE
                    : Answer.noLeader("node " + node + " does not answer as its leader");
        }
        return control.transfer(leader, shard, node, deadline())
                ? Answer.later("node " + leader + " hands it over")
                : Answer.noLeader("node " + leader + " does not answer as its leader");
    }

    @Override
    public Answer split(int parent, long expectedEpoch, long epoch, int firstSlot, int child, long childEpoch) {
        String leader = leader(parent);
        return leader == null
                ? NO_LEADER
                : answer(
                        leader,
                        control.split(leader, parent, expectedEpoch, epoch, firstSlot, child, childEpoch, deadline()));
    }

    @Override
    public @Nullable Ownership ownership(int shard) {
        String leader = leader(shard);
        OwnershipProtocol.Owned owned = leader == null ? null : control.ownership(leader, shard, deadline());
        if (owned == null) {
            return null;
        }
        GivenSlots given = owned.given();
        return new Ownership(
                owned.epoch(),
                owned.slots(),
                given == null
                        ? null
                        : new Ownership.Given(
                                given.epoch(),
                                new SlotRange(
                                        given.slots().first(), given.slots().last()),
                                given.to()));
    }

    @Override
    public Measure measure(int shard, int first) {
        String leader = leader(shard);
        if (leader == null) {
            return new Measure(NO_LEADER, -1);
        }
        Answer measured = control.measure(leader, shard, first, deadline());
        int last = measured != null && measured.isDone() ? Integer.parseInt(measured.text()) : -1;
        return new Measure(answer(leader, measured), last);
    }

    @Override
    public Answer give(int shard, long expectedEpoch, long epoch, SlotRange piece, int to) {
        String leader = leader(shard);
        String taking = leader(to);
        OwnershipProtocol.Give request = new OwnershipProtocol.Give(
                shard, expectedEpoch, epoch, piece.first(), piece.last(), to, taking == null ? "" : taking);
        return leader == null ? NO_LEADER : answer(leader, control.give(leader, request, deadline()));
    }

    @Override
    public Answer absorb(int shard, int from, long epoch, SlotRange piece) {
        String leader = leader(from);
        String taking = leader(shard);
        return leader == null || taking == null
                ? NO_LEADER
                : answer(
                        leader,
                        control.absorb(
                                leader,
                                new OwnershipProtocol.Absorb(from, shard, epoch, piece.first(), piece.last(), taking),
                                deadline()));
    }

    @Override
    public Answer drop(int shard, long epoch) {
        String leader = leader(shard);
        return leader == null ? NO_LEADER : answer(leader, control.drop(leader, shard, epoch, deadline()));
    }

    @Override
    public Answer fence(int shard, long expectedEpoch, long epoch) {
        String leader = leader(shard);
        return leader == null
                ? NO_LEADER
                : answer(leader, control.fence(leader, shard, expectedEpoch, epoch, deadline()));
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
