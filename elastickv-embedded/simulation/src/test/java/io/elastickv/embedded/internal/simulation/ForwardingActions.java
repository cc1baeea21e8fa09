package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Forwards a placement driver's actions, so that a mutation can override some of them. */
class ForwardingActions implements Actions {

    private final Actions real;

    ForwardingActions(Actions real) {
        this.real = real;
    }

    @Override
    public Answer addReplica(int shard, String node) {
        return real.addReplica(shard, node);
    }

    @Override
    public Answer addLearner(int shard, String node) {
        return real.addLearner(shard, node);
    }

    @Override
    public Answer removeReplica(int shard, String node, int leastVoters) {
        return real.removeReplica(shard, node, leastVoters);
    }

    @Override
    public Answer transfer(int shard, String node) {
        return real.transfer(shard, node);
    }

    @Override
    public Answer split(int parent, long expectedEpoch, long epoch, int firstSlot, int child, long childEpoch) {
        return real.split(parent, expectedEpoch, epoch, firstSlot, child, childEpoch);
    }

    @Override
    public @Nullable Ownership ownership(int shard) {
        return real.ownership(shard);
    }

    @Override
    public Measure measure(int shard, int first) {
        return real.measure(shard, first);
    }

    @Override
    public Answer give(int shard, long expectedEpoch, long epoch, SlotRange piece, int to) {
        return real.give(shard, expectedEpoch, epoch, piece, to);
    }

    @Override
    public Answer absorb(int shard, int from, long epoch, SlotRange piece) {
        return real.absorb(shard, from, epoch, piece);
    }

    @Override
    public Answer drop(int shard, long epoch) {
        return real.drop(shard, epoch);
    }

    @Override
    public Answer fence(int shard, long expectedEpoch, long epoch) {
        return real.fence(shard, expectedEpoch, epoch);
    }

    @Override
    public Answer removeShard(int shard, List<String> nodes) {
        return real.removeShard(shard, nodes);
    }
}
