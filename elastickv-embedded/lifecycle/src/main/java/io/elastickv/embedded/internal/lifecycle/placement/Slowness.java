package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.node.base.Pace;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Decides from one sample per second whether the local node is slow (ADR 0098). Pure, and not thread-safe. */
final class Slowness {
    // Durations are numbers of samples, and thus seconds.
    private static final int WINDOW = 5;
    private static final int PATIENCE = 5;
    private static final int FACTOR = 3;
    private static final int FIRST_PROBATION = 30;
    private static final int LONGEST_PROBATION = 960;

    /** The number of initial samples in which saturation is ignored, because starting a process causes load. */
    private static final int WARM_UP = 60;

    private static final PlanSettings.Balance BALANCE = PlanSettings.DEFAULT.balance();

    /** The stalls come first, because they also lengthen the other delays. */
    private enum Delay {
        STALL(Pace::stallNanos, 4, "the mean wait for its threads", "processors and garbage collection"),
        ROUND_TRIP(Pace::roundTripNanos, 10, "a round trip to a majority", "network"),
        SYNC(Pace::syncNanos, 10, "a write of its log", "disk");

        @SuppressWarnings("ImmutableEnumChecker") // The accessors have no state.
        final ToLongFunction<Pace> figure;

        final long marginNanos;
        final String subject;
        final String resource;

        Delay(ToLongFunction<Pace> figure, long marginMillis, String subject, String resource) {
            this.figure = figure;
            this.marginNanos = marginMillis * 1_000_000;
            this.subject = subject;
            this.resource = resource;
        }

        long of(Pace pace) {
            return figure.applyAsLong(pace);
        }

        /**
         * Returns the delay above which a node is much slower than the other node. The other node's stalls lengthen the
         * round trips to that node, but may be missing from that node's own round trips, which begin while it runs.
         */
        long limitBeside(Pace other) {
            return FACTOR * (of(other) + (this == ROUND_TRIP ? Math.max(0, other.stallNanos()) : 0)) + marginNanos;
        }
    }

    private final Deque<Pace> window = new ArrayDeque<>();
    private long samples;
    private long recoveredAt = -LONGEST_PROBATION;
    private int probation;
    private boolean slow;
    private String reason = "";

    /** The number of consecutive samples that contradict {@link #slow}. */
    private int streak;

    /** Adds a sample, and returns the pace to announce. {@code others} has the other data nodes' announcements. */
    Pace next(Pace sample, List<Pace> others) {
        samples++;
        window.addLast(sample);
        if (window.size() > WINDOW) {
            window.removeFirst();
        }
        Pace own = summary();
        Optional<String> finding = Stream.of(Delay.values())
                .flatMap(delay -> compare(delay, own, others).stream())
                .findFirst();
        reason = finding.orElse(reason);
        streak = finding.isPresent() == slow ? 0 : streak + 1;
        if (streak >= (slow ? probation : PATIENCE)) {
            slow = !slow;
            streak = 0;
            if (slow) {
                // A node that is slow only as a leader would otherwise regain and lose its groups every minute.
                boolean relapses = samples - recoveredAt < LONGEST_PROBATION;
                probation = relapses ? Math.min(LONGEST_PROBATION, 2 * probation) : FIRST_PROBATION;
            } else {
                recoveredAt = samples;
            }
        }
        return summary();
    }

    /** Returns why the node is slow, and what to check. */
    String reason() {
        return reason;
    }

    private Pace summary() {
        return new Pace(
                median(Pace::stallNanos),
                median(Pace::roundTripNanos),
                median(Pace::syncNanos),
                window.stream().mapToInt(Pace::usePercent).max().orElseThrow(),
                window.stream().mapToLong(Pace::load).max().orElseThrow(),
                slow);
    }

    private long median(ToLongFunction<Pace> figure) {
        return window.stream().mapToLong(figure).sorted().toArray()[(window.size() - 1) / 2];
    }

    private Optional<String> compare(Delay delay, Pace own, List<Pace> others) {
        boolean saturated = !slow && own.usePercent() >= 100 * BALANCE.scarce();
        long nanos = delay.of(own) * (slow ? 2 : 1); // A node recovers only below half of the threshold.
        List<Pace> known = others.stream().filter(other -> delay.of(other) >= 0).toList();
        List<Pace> faster = known.stream()
                .filter(other -> !other.slow() && nanos > delay.limitBeside(other))
                .filter(other -> !saturated || other.usePercent() <= 100 * BALANCE.room())
                .toList();
        if (2 * faster.size() <= known.size() + 1) {
            return Optional.empty();
        }
        // Unless a faster node has a similar load, the next leader might be saturated too. The planner handles that.
        if (saturated && (samples < WARM_UP || faster.stream().noneMatch(other -> 3 * other.load() > 2 * own.load()))) {
            return Optional.empty();
        }
        return Optional.of(String.format(
                Locale.ROOT,
                "%s takes %.1f ms, but at most %.1f ms on most other nodes. Check the node's %s",
                delay.subject,
                delay.of(own) / 1e6,
                faster.stream().mapToLong(delay::of).max().orElseThrow() / 1e6,
                delay.resource));
    }
}
