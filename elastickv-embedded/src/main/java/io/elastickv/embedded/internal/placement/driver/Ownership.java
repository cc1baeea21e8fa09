package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shard's own report of the slots that it owns. The report reflects a state that is no older than the request for it.
 *
 * @param epoch the version of the shard's slot ownership
 * @param slots the slots that the shard owns; empty if the shard has released all its slots
 * @param given the slots that the shard has stopped serving in a merge but whose data it has not yet deleted, or null
 *     if there is none
 */
public record Ownership(
        long epoch, List<SlotRange> slots, @Nullable Given given) {

    /**
     * A range of slots that a shard has released in a merge, so that another shard can take them over.
     *
     * @param epoch the version of the slot ownership that resulted from the release
     * @param to the shard that takes over the slots
     */
    public record Given(long epoch, SlotRange slots, int to) {}

    public Ownership {
        slots = List.copyOf(slots);
    }

    boolean owns(SlotRange range) {
        return slots.size() == 1 && slots.get(0).equals(range);
    }
}
