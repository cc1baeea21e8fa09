package io.elastickv.embedded.internal.node.replica;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.routing.Claim;
import java.util.List;

/**
 * Receives a notification when a replica on this node gains slots or gives slots to another shard. The notification
 * tells the node's request router about the new owner early. Without it, the router would learn of the change only when
 * the previous owner rejects a request.
 */
public interface SplitListener {

    /** A listener that does nothing. */
    SplitListener NONE = (child, parent) -> {};

    /**
     * A shard and the slots that it owns.
     *
     * @param shard the id of the shard
     * @param epoch the version number of the shard's slot ownership; if two shards claim the same slot, the shard with
     *     the higher epoch is the owner
     * @param slots all slots that the shard owns
     * @param replicas the nodes of the shard's voters, starting with the preferred leader
     */
    record Owner(int shard, long epoch, List<SlotRange> slots, List<String> replicas) {

        /** Returns the same information as an ownership claim for the router. */
        public Claim claim() {
            return new Claim(shard, epoch, slots, replicas);
        }
    }

    /**
     * Called while a shard split is being applied, on the event loop of the shard that is being split. Must not block
     * or throw.
     *
     * @param child the shard that was split off, whose local replica starts shortly
     * @param parent the parent shard with its remaining slots
     */
    void onShardCreated(Owner child, Owner parent);

    /**
     * Called when a shard has gained slots, or has given up some slots but still owns others. Called on the shard's
     * event loop while the change is being applied. Must not block or throw.
     */
    default void onOwnerChanged(Owner owner) {}
}
