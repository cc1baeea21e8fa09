package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Shipped;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Survey;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Takes the cuts for a {@link LogShipper}, and adapts the time limit of its surveys. Not thread-safe. */
final class Cutter {
    /** The limits for a hold, and for the wait for a survey's answers. The limit doubles after a failed cut. */
    private static final int SHORTEST_HOLD_MILLIS = 100;

    private static final int LONGEST_HOLD_MILLIS = 800;

    /** The leaders that stood still at one instant. No write in the cut has begun after the time {@code millis}. */
    record Cut(Standings standings, long millis) {}

    private final CutClock clock;
    private final Sources sources;
    private int holdMillis = SHORTEST_HOLD_MILLIS;

    Cutter(CutClock clock, Sources sources) {
        this.clock = clock;
        this.sources = sources;
    }

    /** Surveys the nodes without a hold, and ends any earlier hold. Blocks. */
    Standings survey(Set<String> nodes, Shipped shipped, Predicate<Standings> suffice) {
        return sources.survey(nodes, new Survey(0, shipped), 2L * holdMillis, suffice);
    }

    /** Holds and resumes the leaders' commits. Blocks. */
    Cut cut(Set<String> nodes, Predicate<Standings> suffice) {
        Shipped nothing = sources.shipped(Map.of(), false);
        Standings cut = sources.survey(nodes, new Survey(holdMillis, nothing), holdMillis, suffice);
        long millis = clock.millis();
        int held = cut.groups().size();
        cut.keepUnchangedUntil(survey(nodes, nothing, suffice));
        adjustHold((suffice.test(cut) || cut.nodes().size() == nodes.size())
                && cut.groups().size() == held);
        return new Cut(cut, millis);
    }

    void adjustHold(boolean sufficed) {
        holdMillis = sufficed
                ? Math.max(SHORTEST_HOLD_MILLIS, holdMillis * 7 / 8)
                : Math.min(LONGEST_HOLD_MILLIS, 2 * holdMillis);
    }
}
