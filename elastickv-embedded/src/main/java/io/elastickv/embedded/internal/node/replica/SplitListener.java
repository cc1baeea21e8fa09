package io.elastickv.embedded.internal.node.replica;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.routing.Claim;
import java.util.List;

/**
 * Notified when slots of a local replica change owner, so that the router knows the new owner before the old one
 * refuses a call.
 */
public interface SplitListener {

    /** Nobody. */
    SplitListener NONE = (child, parent) -> {};

    /**
     * Who owns what.
     *
     * @param shard its number
     * @param epoch of its ownership: of two that claim a slot the one with the larger epoch is right
     * @param slots all that it has
     * @param replicas the nodes of its voters, the one that should lead it first
     */
    record Owner(int shard, long epoch, List<SlotRange> slots, List<String> replicas) {

        /** The same for those who route. */
        public Claim claim() {
            return new Claim(shard, epoch, slots, replicas);
        }
    }

    /**
     * A shard was split. On the loop of the parent, within the apply of the split; must neither block nor throw.
     *
     * @param child what was split off; its replica here will take part in a moment
     * @param parent what is left
     */
    void onShardBorn(Owner child, Owner parent);

    /**
     * A shard took slots in, or gave some away and has others left. On its loop, within the apply of that; must neither
     * block nor throw.
     */
    default void onOwnerChanged(Owner owner) {}
}
