package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Chooses the newest state that a restore has not yet found to be damaged. Not thread-safe. */
public final class RestoreChoices {
    private final LogHistory history;
    private final List<RestorePoint> known;
    private final Set<RestorePoint> left = new LinkedHashSet<>();
    private final boolean acceptsOlder;
    private @Nullable RestorePoint reached;

    /** Creates the choices, which are only the ways to the newest state unless {@code acceptsOlder} is set. */
    public RestoreChoices(ShippedLog log, boolean acceptsOlder) {
        this.history = log.head.history;
        this.known = log.head.kept();
        this.acceptsOlder = acceptsOlder;
        List<RestorePoint> listed = log.head.listed();
        (acceptsOlder ? known : listed.subList(Math.max(0, listed.size() - 1), listed.size()))
                .forEach(point -> left.addAll(history.waysTo(point)));
    }

    /** Returns the state to try next, or null. */
    public @Nullable RestorePoint next() {
        RestorePoint best = null;
        for (RestorePoint point : left) {
            best = best == null || point.endSegment() > best.endSegment() ? point : best;
        }
        left.remove(best);
        reached = null;
        return best;
    }

    /** Notes how far the present attempt has come. */
    public void onReached(RestorePoint point) {
        reached = point;
    }

    /** Drops the states that share the damage, and adds the last state before the damage. */
    public void onDamage(DamagedLogException damage) {
        RestorePoint last = reached;
        if (acceptsOlder && last != null) {
            history.waysTo(last).stream().filter(this::followsKnownState).forEach(left::add);
        }
        StreamName name = StreamName.parse(damage.part());
        if (name != null) {
            left.removeIf(name::isPartOf);
        }
    }

    /** Before the first known state of a base, some snapshots may be ahead of the log. */
    private boolean followsKnownState(RestorePoint way) {
        return known.stream()
                .anyMatch(point -> point.base().equals(way.base()) && point.endSegment() <= way.endSegment());
    }
}
