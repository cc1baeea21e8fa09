package io.elastickv.embedded.internal.routing;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the mapping from slots to shards. The mapping is immutable, but the {@link ShardRoute} objects in the
 * table continue to be updated, for example when a leader changes.
 */
public final class RouteTable {

    /**
     * A range of consecutive slots and the shard that owns them. The {@code epoch} tells how recent this information
     * is. An epoch is a version number that increases whenever a shard gains or loses slots.
     */
    public record Run(int first, int last, ShardRoute owner, long epoch) {

        /** Returns this run as a claim that can be sent to other nodes. */
        public Claim claim() {
            return new Claim(owner.id(), epoch, List.of(new SlotRange(first, last)), owner.replicas());
        }
    }

    private final ShardRoute[] bySlot = new ShardRoute[KeySlot.COUNT];
    private final List<ShardRoute> shards;
    private final List<Run> runs;
    private final Map<Integer, ShardRoute> byId = new HashMap<>();
    private final Map<ShardRoute, List<SlotRange>> slots = new HashMap<>();

    /** Creates a table from runs that are in slot order and cover every slot exactly once. */
    RouteTable(List<Run> runs) {
        this.runs = List.copyOf(runs);
        for (Run run : runs) {
            byId.put(run.owner().id(), run.owner());
            addRange(slots.computeIfAbsent(run.owner(), o -> new ArrayList<>()), run.first(), run.last());
            Arrays.fill(bySlot, run.first(), run.last() + 1, run.owner());
        }
        this.shards = this.runs.stream().map(Run::owner).distinct().toList();
    }

    /** Appends a slot range to a sorted list, and merges the range with the last element if the two are adjacent. */
    static void addRange(List<SlotRange> ranges, int first, int last) {
        int end = ranges.size() - 1;
        if (end >= 0 && ranges.get(end).last() == first - 1) {
            ranges.set(end, new SlotRange(ranges.get(end).first(), last));
        } else {
            ranges.add(new SlotRange(first, last));
        }
    }

    /** Returns the shard that owns the given slot. */
    public ShardRoute ofSlot(int slot) {
        return bySlot[slot];
    }

    /** Returns the shard with the given ID, or null if the table has no such shard. */
    public @Nullable ShardRoute ofShard(int id) {
        return byId.get(id);
    }

    /** Returns all shards, ordered by their first slot. */
    public List<ShardRoute> shards() {
        return shards;
    }

    /**
     * Returns the slots that the shard owns in this table, in ascending order. Every slot belongs to exactly one shard.
     */
    public List<SlotRange> slotsOf(ShardRoute shard) {
        return slots.getOrDefault(shard, List.of());
    }

    /** Returns the run that contains the given slot. */
    public Run runOf(int slot) {
        int low = 0;
        int high = runs.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (runs.get(middle).first <= slot) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return runs.get(low);
    }

    /** Returns the runs in slot order. Together, the runs cover all slots. */
    public List<Run> runs() {
        return runs;
    }
}
