package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.plan.Plan;
import io.elastickv.embedded.internal.placement.plan.Rule;
import java.util.EnumMap;
import java.util.Map;

/**
 * Warns when the planner cannot repair or move a shard because no node has enough memory. The warning is issued at most
 * once a minute for each planner rule. Not thread-safe.
 */
final class MemoryWarnings {

    private static final long INTERVAL_MILLIS = 60_000;

    private final EventSink events;
    private final Map<Rule, Long> warnedMillis = new EnumMap<>(Rule.class);

    MemoryWarnings(EventSink events) {
        this.events = events;
    }

    void review(Plan plan, long now) {
        for (Plan.NotDone left : plan.notDone()) {
            Long last = warnedMillis.get(left.rule());
            if (left.rule().isRepair() && left.lacksMemory() && (last == null || now - last >= INTERVAL_MILLIS)) {
                warnedMillis.put(left.rule(), now);
                events.warned(describe(left));
            }
        }
    }

    private static String describe(Plan.NotDone left) {
        String problem = switch (left.rule()) {
            case REPLICATION -> " stays under-replicated";
            case DRAIN -> " cannot move off a draining node";
            default -> " cannot be spread over the zones";
        };
        return left.subject() + problem + " because " + left.reason() + ". "
                + (left.count() > 1 ? "This affects " + left.count() + " shards in all. " : "")
                + "Add a node, give the nodes more memory, or delete data. The cluster continues by itself as soon as"
                + " there is room";
    }
}
