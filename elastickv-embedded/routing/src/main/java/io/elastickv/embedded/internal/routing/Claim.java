package io.elastickv.embedded.internal.routing;

import io.elastickv.api.SlotRange;
import java.util.List;

/**
 * A statement that a shard owned certain slots at a given epoch. The epoch is the version of the shard's slot
 * assignment.
 *
 * <p>A claim states that a shard owned certain slots at an epoch (a version of the slot assignment). If two claims
 * cover the same slot, the larger epoch wins. This rule is safe only if claims describe committed ownership, never
 * planned ownership. A claim need not list all of the shard's slots.
 *
 * @param shard the shard's ID
 * @param epoch the ownership epoch, which increases when the shard's slots change
 * @param slots some or all of the slots that the shard owns
 * @param replicas the nodes that are known to have a replica of the shard. If the list is empty and the shard is new to
 *     the router, the router has to guess. It looks up which shard has so far owned the first slot in {@code slots},
 *     and uses that shard's nodes.
 */
public record Claim(int shard, long epoch, List<SlotRange> slots, List<String> replicas) {

    public Claim {
        slots = List.copyOf(slots);
        replicas = List.copyOf(replicas);
    }
}
