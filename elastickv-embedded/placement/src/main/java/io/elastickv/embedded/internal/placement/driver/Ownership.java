package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shard's answer to the question of which slots it owns. The answer includes every change that completed before the
 * question was asked.
 *
 * @param epoch the version of the shard's slot ownership
 * @param slots the slots that the shard owns; empty if the shard has released all its slots
 * @param given the slots that the shard has given up in a merge but whose data it still stores, or null if there are no
 *     such slots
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

    public boolean owns(SlotRange range) {
        return slots.size() == 1 && slots.get(0).equals(range);
    }
}
