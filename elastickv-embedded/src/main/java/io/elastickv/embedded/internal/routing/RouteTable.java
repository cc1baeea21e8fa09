package io.elastickv.embedded.internal.routing;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Which shard owns which slot, as of one moment. Immutable, but for what its routes learn. */
public final class RouteTable {

    /** A run of slots and the shard that owns them, as of an epoch of its ownership. */
    public record Run(int first, int last, ShardRoute owner, long epoch) {

        /** What others may be told. */
        Claim claim() {
            return new Claim(owner.id(), epoch, List.of(new SlotRange(first, last)), owner.replicas());
        }
    }

    private final ShardRoute[] bySlot = new ShardRoute[KeySlot.COUNT];
    private final List<ShardRoute> shards;
    private final List<Run> runs;
    private final Map<Integer, ShardRoute> byId = new HashMap<>();
    private final Map<ShardRoute, List<SlotRange>> slots = new HashMap<>();

    /**
     * A table of these shards with the slots that they own now.
     *
     * @throws IllegalArgumentException if a slot has no owner or two
     */
    public RouteTable(List<ShardRoute> shards) {
        this(runsIn(shards).toArray(new Run[0]));
    }

    private RouteTable(Run[] runs) {
        this.runs = List.of(runs);
        for (Run run : runs) {
            byId.put(run.owner().id(), run.owner());
            addRange(slots.computeIfAbsent(run.owner(), o -> new ArrayList<>()), run.first(), run.last());
            Arrays.fill(bySlot, run.first(), run.last() + 1, run.owner());
        }
        this.shards = this.runs.stream().map(Run::owner).distinct().toList();
    }

    /** A table of these runs, which have every slot once, in order. */
    static RouteTable ofRuns(List<Run> runs) {
        return new RouteTable(runs.toArray(new Run[0]));
    }

    private static List<Run> runsIn(List<ShardRoute> shards) {
        List<Run> runs = new ArrayList<>();
        for (ShardRoute shard : shards) {
            shard.slots()
                    .forEach(range -> runs.add(new Run(range.first(), range.last(), shard, shard.ownershipEpoch())));
        }
        runs.sort(Comparator.comparingInt(Run::first));
        int next = 0;
        ShardRoute before = null;
        for (Run run : runs) {
            if (run.first() > next) {
                throw new IllegalArgumentException("slot " + next + " has no owner");
            }
            if (run.first() < next && before != null) {
                throw new IllegalArgumentException("slot " + run.first() + " is owned by shard " + before.id()
                        + " and by shard " + run.owner().id());
            }
            next = run.last() + 1;
            before = run.owner();
        }
        if (next < KeySlot.COUNT) {
            throw new IllegalArgumentException("slot " + next + " has no owner");
        }
        return runs;
    }

    /** Adds a range to those before it. */
    static void addRange(List<SlotRange> ranges, int first, int last) {
        int end = ranges.size() - 1;
        if (end >= 0 && ranges.get(end).last() == first - 1) {
            ranges.set(end, new SlotRange(ranges.get(end).first(), last));
        } else {
            ranges.add(new SlotRange(first, last));
        }
    }

    /** The owner of {@code slot}. */
    public ShardRoute ofSlot(int slot) {
        return bySlot[slot];
    }

    /** The shard of this number; null if there is none. */
    public @Nullable ShardRoute ofShard(int id) {
        return byId.get(id);
    }

    /** All shards, ordered by their first slot. */
    public List<ShardRoute> shards() {
        return shards;
    }

    /** What {@code shard} owns by this table, ordered: together with the others', every slot once. */
    public List<SlotRange> slotsOf(ShardRoute shard) {
        return slots.getOrDefault(shard, List.of());
    }

    /** The run that {@code slot} is in. */
    Run runOf(int slot) {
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

    /** All slots in order, divided among their owners. */
    public List<Run> runs() {
        return runs;
    }
}
