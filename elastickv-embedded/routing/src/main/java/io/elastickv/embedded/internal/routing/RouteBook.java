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
 * Collects claims of slot ownership and builds route tables from them. This class is not thread-safe.
 *
 * <p>A claim states that a shard owned some slots at a certain epoch, which is a version number of the ownership. For
 * each slot, the claim with the largest epoch determines the owner. Claims may arrive in any order, late or repeatedly,
 * and may cover only some of a shard's slots.
 *
 * <p>Even an outdated claim is useful, because the previous owner of a slot is the best shard to ask for the current
 * owner.
 *
 * <p>Callers wait for a new route table while a shard split is being applied, so building a table must be fast. This
 * class therefore stores one owner for each run of consecutive slots, rather than one for each slot.
 */
final class RouteBook {

    /** Consecutive slots that have the same owner and epoch. The owner is null if no claim has covered the slots. */
    private record OwnedRun(int first, int last, @Nullable ShardRoute owner, long epoch) {
        OwnedRun within(int from, int to) {
            return new OwnedRun(from, to, owner, epoch);
        }
    }

    /** The runs, keyed by their first slot. Every slot belongs to exactly one run. */
    private final TreeMap<Integer, OwnedRun> runs = new TreeMap<>();

    private final Map<Integer, ShardRoute> routes = new HashMap<>();

    /** Creates a book in which no slot has an owner. */
    public RouteBook() {
        put(new OwnedRun(0, KeySlot.COUNT - 1, null, Long.MIN_VALUE));
    }

    /**
     * Records the given claims.
     *
     * @return whether any slot has a new owner or a later epoch (ownership version). A later epoch counts as a change
     *     even for the same owner, because this node shares its route table with other nodes. If the table kept the old
     *     epoch, those nodes could dismiss a correct route as outdated.
     */
    public boolean learn(Collection<Claim> claims) {
        boolean changed = false;
        for (Claim claim : claims) {
            changed |= learn(claim);
        }
        if (changed) {
            updateRoutes();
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
            OwnedRun run = at(slot);
            int last = Math.min(run.last(), range.last());
            // Replace the known owner only if the new information has a later epoch (ownership version). A slot has
            // only one owner in each epoch, so the same epoch means that the information is a repetition, which must
            // not count as a change.
            if (run.owner() == null || run.epoch() < epoch) {
                changed = true;
                if (run.first() < slot) {
                    put(run.within(run.first(), slot - 1));
                }
                if (last < run.last()) {
                    put(run.within(last + 1, run.last()));
                }
                put(new OwnedRun(slot, last, route, epoch));
            }
            slot = last + 1;
        }
        return changed;
    }

    private OwnedRun at(int slot) {
        return runs.floorEntry(slot).getValue();
    }

    private void put(OwnedRun run) {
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

    /**
     * Merges adjacent runs that have the same owner and epoch, updates the slots of each route, and removes the routes
     * that no longer own a slot.
     */
    private void updateRoutes() {
        Map<ShardRoute, List<SlotRange>> owned = new HashMap<>();
        List<OwnedRun> all = new ArrayList<>(runs.values());
        runs.clear();
        OwnedRun before = all.get(0);
        for (OwnedRun run : all.subList(1, all.size())) {
            if (run.owner() == before.owner() && run.epoch() == before.epoch()) {
                before = before.within(before.first(), run.last());
            } else {
                put(before);
                before = run;
            }
        }
        put(before);
        for (OwnedRun run : runs.values()) {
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
     * Returns a route table with the current ownership.
     *
     * @throws IllegalArgumentException if a slot has no owner
     */
    public RouteTable table() {
        List<RouteTable.Run> owned = new ArrayList<>(runs.size());
        for (OwnedRun run : runs.values()) {
            ShardRoute owner = run.owner();
            if (owner == null) {
                throw new IllegalArgumentException("slot " + run.first() + " has no owner");
            }
            owned.add(new RouteTable.Run(run.first(), run.last(), owner, run.epoch()));
        }
        return new RouteTable(owned);
    }
}
