package io.elastickv.embedded.internal.routing;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects claims of slot ownership, from which route tables are built. Claims may come in any order, late or more than
 * once, and may tell of some of a shard's slots only: each slot has the owner of the largest epoch that any claim for
 * it had. That of an older epoch is of use as well: the shard that had the slot last is nearest to who has it now. Not
 * thread-safe.
 *
 * <p>Kept by runs of slots with the same owner, as a table is made within the apply of a split, while callers wait.
 */
final class RouteBook {

    /** Slots with the same owner, known by claims of the same epoch; without an owner if there was none. */
    private record Known(int first, int last, @Nullable ShardRoute owner, long epoch) {
        Known within(int from, int to) {
            return new Known(from, to, owner, epoch);
        }
    }

    /** By the first slot; all slots, each once. */
    private final TreeMap<Integer, Known> runs = new TreeMap<>();

    private final Map<Integer, ShardRoute> routes = new HashMap<>();

    /** Nothing is known. */
    RouteBook() {
        put(new Known(0, KeySlot.COUNT - 1, null, Long.MIN_VALUE));
    }

    /**
     * Takes claims.
     *
     * @return whether the table is another one: a slot has another owner, or the same one in a later epoch, which
     *     others have to be told if they are to believe it
     */
    boolean learn(Collection<Claim> claims) {
        boolean changed = false;
        for (Claim claim : claims) {
            changed |= learn(claim);
        }
        if (changed) {
            tellRoutes();
        }
        return changed;
    }

    private boolean learn(Claim claim) {
        ShardRoute known = routes.get(claim.shard());
        ShardRoute route = known != null ? known : newRoute(claim);
        boolean changed = false;
        for (SlotRange range : claim.slots()) {
            changed |= learn(range, route, claim.epoch());
        }
        if (known != null || changed) {
            routes.put(claim.shard(), route);
            route.ownershipEpoch(Math.max(route.ownershipEpoch(), claim.epoch()));
        }
        return changed;
    }

    private boolean learn(SlotRange range, ShardRoute route, long epoch) {
        boolean changed = false;
        int slot = range.first();
        while (slot <= range.last()) {
            Known run = at(slot);
            int last = Math.min(run.last(), range.last());
            // Of equal epochs the first counts: there are none of different shards, and nothing must go to and fro.
            if (run.owner() == null || run.epoch() < epoch) {
                changed = true;
                if (run.first() < slot) {
                    put(run.within(run.first(), slot - 1));
                }
                if (last < run.last()) {
                    put(run.within(last + 1, run.last()));
                }
                put(new Known(slot, last, route, epoch));
            }
            slot = last + 1;
        }
        return changed;
    }

    private Known at(int slot) {
        return runs.floorEntry(slot).getValue();
    }

    private void put(Known run) {
        runs.put(run.first(), run);
    }

    private ShardRoute newRoute(Claim claim) {
        List<String> replicas = claim.replicas();
        if (replicas.isEmpty() && !claim.slots().isEmpty()) {
            ShardRoute before = at(claim.slots().get(0).first()).owner();
            replicas = before == null ? List.of() : before.replicas();
        }
        return new ShardRoute(claim.shard(), claim.epoch(), claim.slots(), replicas);
    }

    /** Each route has what it owns; those that own nothing any more are forgotten. Joins what may be joined. */
    private void tellRoutes() {
        Map<ShardRoute, List<SlotRange>> owned = new HashMap<>();
        List<Known> all = new ArrayList<>(runs.values());
        runs.clear();
        Known before = all.get(0);
        for (Known run : all.subList(1, all.size())) {
            if (run.owner() == before.owner() && run.epoch() == before.epoch()) {
                before = before.within(before.first(), run.last());
            } else {
                put(before);
                before = run;
            }
        }
        put(before);
        for (Known run : runs.values()) {
            ShardRoute owner = run.owner();
            if (owner != null) {
                RouteTable.addRange(owned.computeIfAbsent(owner, o -> new ArrayList<>()), run.first(), run.last());
            }
        }
        routes.values().removeIf(route -> {
            List<SlotRange> slots = owned.getOrDefault(route, List.of());
            route.slots(slots);
            return slots.isEmpty();
        });
    }

    /**
     * The table as of now.
     *
     * @throws IllegalArgumentException if a slot has no owner
     */
    RouteTable table() {
        List<RouteTable.Run> owned = new ArrayList<>(runs.size());
        for (Known run : runs.values()) {
            ShardRoute owner = run.owner();
            if (owner == null) {
                throw new IllegalArgumentException("slot " + run.first() + " has no owner");
            }
            owned.add(new RouteTable.Run(run.first(), run.last(), owner, run.epoch()));
        }
        return RouteTable.ofRuns(owned);
    }
}
