package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.util.Set;

/**
 * Breaks a deadlock between the node and its callers. A shard may need the meeting place in order to continue, while
 * the threads that wait for the shard hold all connections to the meeting place. If a call to the meeting place stalls,
 * the blocking calls to such shards therefore fail at once. Not thread-safe.
 */
final class CallerShedding {

    private static final String REASON =
            "the shard cannot continue until the meeting place answers, so the call fails early. ";

    /** From this slowdown on, the node itself is the likely reason for a late answer. */
    private static final double STARVED_FACTOR = 2;

    /** A decision takes several calls, which must not each wait for the callers to give way. */
    private static final long AFTER_STALL_NANOS = 3_000_000_000L;

    private final NodeAccess node;
    private final Environment environment;
    private final RecordStore records;
    private final RecordPoller poller;
    private long untilNanos;
    private boolean active;
    private String cause = "";

    CallerShedding(NodeAccess node, RecordStore records, RecordPoller poller) {
        this.environment = node.context().config().environment();
        this.untilNanos = environment.nanoTime();
        this.node = node;
        this.records = records;
        this.poller = poller;
    }

    /** Must be called several times per second. */
    void tick() {
        long now = environment.nanoTime();
        if (records.isStalled()) {
            untilNanos = now + AFTER_STALL_NANOS;
            cause = whyStalled(
                    records.place(), node.context().threads().slowdown().factor());
        }
        boolean starved = now - untilNanos < 0;
        Set<Integer> missing = starved ? node.watch().missing().keySet() : Set.of();
        boolean fenced = starved && poller.isFenced() && poller.startup().isOver();
        boolean sheds = fenced || !missing.isEmpty();
        if (sheds || active) {
            node.context().router().shedCallers(shard -> fenced || missing.contains(shard), REASON + cause);
        }
        active = sheds;
    }

    static String whyStalled(MeetingStore place, double slowdown) {
        if (slowdown >= STARVED_FACTOR) {
            return "This node is short of processor time. Check its processor limit and its garbage collection"
                    + place.trouble().map(reason -> ". " + reason).orElse("");
        }
        return place.trouble()
                .orElseGet(() -> "A request to the " + place.describe() + " has taken more than a second. Check its"
                        + " latency, and this node's processor limit");
    }
}
