package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.history.LinearizabilityChecker;
import io.elastickv.embedded.history.Operation;
import io.elastickv.embedded.history.Operation.Kind;
import io.elastickv.embedded.history.Operation.Outcome;
import io.elastickv.embedded.history.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Records the clients' operations and results, and checks them for linearizability and exactly-once execution. */
final class Histories {

    /** A history that needs more checker steps counts as undecided. This happens in well under 1% of the seeds. */
    private static final long MAX_STEPS = 20_000;

    private static final Duration LONG_ENOUGH = Duration.ofSeconds(20);

    private record Counted(boolean read, long value, Outcome outcome, long invokedNanos, long returnedNanos) {}

    private final List<Operation> registers = new ArrayList<>();
    private final Map<String, List<Counted>> counters = new LinkedHashMap<>();
    long operations;
    long undecided;

    void add(Operation operation) {
        operations++;
        registers.add(operation);
    }

    /** Records that {@code value} expires at an unknown time, unless another write replaces it first. */
    void expiring(String key, String value, long fromNanos) {
        registers.add(new Operation(-1, Kind.CAS, key, value, null, null, Outcome.UNKNOWN, fromNanos, Long.MIN_VALUE));
    }

    void increment(String key, long value, Outcome outcome, long from, long to) {
        count(key, new Counted(false, value, outcome, from, to));
    }

    void readCounter(String key, long value, long from, long to) {
        count(key, new Counted(true, value, Outcome.OK, from, to));
    }

    private void count(String key, Counted counted) {
        operations++;
        counters.computeIfAbsent(key, k -> new ArrayList<>()).add(counted);
    }

    @Nullable
    Violation check() {
        for (Map.Entry<String, List<Counted>> counter : counters.entrySet()) {
            String wrong = checkCounter(counter.getValue());
            if (wrong != null) {
                return new Violation("exactly once", "counter " + counter.getKey() + ": " + wrong);
            }
        }
        Verdict verdict = new LinearizabilityChecker(MAX_STEPS, LONG_ENOUGH, null).check(registers);
        if (verdict.answer() == Verdict.Answer.UNDECIDED) {
            undecided++;
        }
        return verdict.answer() == Verdict.Answer.NOT_LINEARIZABLE
                ? new Violation("linearizability", verdict.toString())
                : null;
    }

    /**
     * Checks the history of a counter. Returns a description of a violation, or null if there is none. The rules are:
     *
     * <ul>
     *   <li>Each increment returns a different number.
     *   <li>The results of increments and reads agree with the real-time order of the operations.
     *   <li>If a number is skipped, an increment with an unknown outcome must account for that number.
     * </ul>
     */
    private static @Nullable String checkCounter(List<Counted> operations) {
        List<Counted> succeeded = new ArrayList<>();
        List<Long> startsOfUnknown = new ArrayList<>();
        for (Counted operation : operations) {
            if (operation.outcome == Outcome.OK) {
                succeeded.add(operation);
            } else if (operation.outcome == Outcome.UNKNOWN) {
                startsOfUnknown.add(operation.invokedNanos);
            }
        }
        // An operation must not see a lower value than any operation that ended before it began.
        List<Counted> byStart = new ArrayList<>(succeeded);
        byStart.sort(Comparator.comparingLong(Counted::invokedNanos));
        succeeded.sort(Comparator.comparingLong(Counted::returnedNanos));
        long floor = 0;
        int ended = 0;
        for (Counted operation : byStart) {
            while (ended < succeeded.size() && succeeded.get(ended).returnedNanos < operation.invokedNanos) {
                floor = Math.max(floor, succeeded.get(ended++).value);
            }
            long least = operation.read ? floor : floor + 1;
            if (operation.value < least) {
                return (operation.read ? "a read" : "an increment") + " returned " + operation.value + " after " + floor
                        + " had been seen";
            }
        }
        // If an operation saw the counter at N, then N different increments must have begun before that operation
        // returned.
        succeeded.sort(Comparator.comparingLong(Counted::value).thenComparing(Counted::read));
        startsOfUnknown.sort(null);
        long made = 0;
        int used = 0;
        for (Counted operation : succeeded) {
            while (made < (operation.read ? operation.value : operation.value - 1)) {
                if (used == startsOfUnknown.size() || startsOfUnknown.get(used) > operation.returnedNanos) {
                    return "an operation observed " + operation.value + ", but number " + (made + 1)
                            + " has no matching increment, so an increment was applied twice";
                }
                used++;
                made++;
            }
            if (!operation.read) {
                if (made == operation.value) {
                    return "two increments returned " + operation.value;
                }
                made = operation.value;
            }
        }
        return null;
    }
}
