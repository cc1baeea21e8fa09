package io.elastickv.embedded.history;

import io.elastickv.embedded.history.Operation.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a history of register operations is linearizable (Herlihy and Wing 1990). Registers are independent,
 * so each key is checked separately (the locality property). {@link Search} implements the algorithm of Wing and Gong
 * (1993) in Lowe's just-in-time form (2017).
 *
 * <p>The checker limits the number of search steps and the running time. If a limit is reached, the checker returns
 * {@link Verdict.Answer#UNDECIDED} instead of guessing.
 */
public final class LinearizabilityChecker {

    private static final long MAX_SHRINK_NANOS = 5_000_000_000L;

    private final long maxStepsPerKey;
    private final Duration maxTime;
    private final @Nullable String initial;

    /** Creates a checker with generous limits, for registers that are initially absent. */
    public LinearizabilityChecker() {
        this(5_000_000, Duration.ofSeconds(60), null);
    }

    /**
     * Creates a checker with the given limits.
     *
     * @param maxStepsPerKey the maximum number of configurations examined per key
     * @param maxTime the maximum duration of a whole check
     * @param initial the initial value of every register
     */
    public LinearizabilityChecker(long maxStepsPerKey, Duration maxTime, @Nullable String initial) {
        this.maxStepsPerKey = maxStepsPerKey;
        this.maxTime = maxTime;
        this.initial = initial;
    }

    /**
     * Checks the history. If one key shows a violation and the check of another key is undecided, the verdict reports
     * the violation.
     */
    public Verdict check(Collection<Operation> history) {
        Map<String, List<Operation>> byKey = new LinkedHashMap<>();
        for (Operation operation : history) {
            if (operation.isOk() && operation.returnedNanos() < operation.invokedNanos()) {
                throw new IllegalArgumentException("returned before it was invoked: " + operation);
            }
            byKey.computeIfAbsent(operation.key(), key -> new ArrayList<>()).add(operation);
        }
        long deadlineNanos = System.nanoTime() + maxTime.toNanos();
        Verdict verdict = Verdict.LINEARIZABLE;
        for (Map.Entry<String, List<Operation>> entry : byKey.entrySet()) {
            List<Operation> operations = entry.getValue();
            Search search = new Search(operations, initial, maxStepsPerKey, deadlineNanos);
            switch (search.run()) {
                case LINEARIZABLE -> {}
                case NOT_LINEARIZABLE -> {
                    return violation(entry.getKey(), operations, Objects.requireNonNull(search.stuck));
                }
                case UNDECIDED ->
                    verdict = new Verdict(
                            Verdict.Answer.UNDECIDED,
                            entry.getKey(),
                            operations.size() + " operations, "
                                    + operations.stream()
                                            .filter(Operation::isUnknown)
                                            .count()
                                    + " of unknown outcome: not decided within " + maxStepsPerKey + " steps and "
                                    + maxTime,
                            List.of());
            }
        }
        return verdict;
    }

    private Verdict violation(String key, List<Operation> operations, Operation stuck) {
        // The search got stuck at one operation whose result it cannot explain. Operations that started after that
        // operation returned cannot have influenced the result.
        List<Operation> prefix = new ArrayList<>();
        for (Operation operation : operations) {
            if (operation.invokedNanos() <= stuck.returnedNanos()
                    && operation.outcome() != Operation.Outcome.NOT_APPLIED) {
                boolean later = operation.isOk() && operation.returnedNanos() > stuck.returnedNanos();
                // A read that returned later does not constrain the earlier operations.
                if (!later || operation.kind() != Kind.READ) {
                    prefix.add(operation);
                }
            }
        }
        List<Operation> few = shrink(prefix);
        few.sort(Comparator.comparingLong(Operation::invokedNanos));
        Search last = new Search(few, initial, maxStepsPerKey, System.nanoTime() + maxTime.toNanos());
        last.run();
        Operation unexplained = last.stuck == null ? stuck : last.stuck;
        long origin = few.get(0).invokedNanos();
        StringBuilder text = new StringBuilder();
        text.append("No order of these operations explains what was seen (times in us; ")
                .append(few.size())
                .append(" of the key's ")
                .append(operations.size())
                .append("):\n");
        for (Operation operation : few) {
            text.append(operation.equals(unexplained) ? "  > " : "    ")
                    .append(operation.describe(origin))
                    .append('\n');
        }
        text.append("When '>' returned the register held one of ")
                .append(last.possibleContents.stream()
                        .map(content -> content == null ? "absent" : content)
                        .toList())
                .append(" or what one of the operations under way made of it.");
        return new Verdict(Verdict.Answer.NOT_LINEARIZABLE, key, text.toString(), List.copyOf(few));
    }

    /**
     * Shrinks a counterexample, which is a history that is not linearizable. The method tries to remove ranges of
     * operations, first large ranges and then smaller ranges, as long as the rest stays non-linearizable. Every write
     * that a remaining operation refers to is kept. Shrinking has a time limit, so the result may not be minimal.
     */
    private List<Operation> shrink(List<Operation> operations) {
        long deadlineNanos = System.nanoTime() + MAX_SHRINK_NANOS;
        List<Operation> few = withoutAnswersOfDeletes(operations, deadlineNanos);
        int piece = Math.max(1, few.size() / 2);
        while (System.nanoTime() - deadlineNanos < 0) {
            boolean smaller = false;
            for (int end = few.size(); end > 0 && System.nanoTime() - deadlineNanos < 0; end -= piece) {
                List<Operation> without = without(few, Math.max(0, end - piece), Math.min(end, few.size()));
                if (without.size() < few.size()) {
                    Search search = new Search(without, initial, 200_000, deadlineNanos);
                    if (search.run() == Verdict.Answer.NOT_LINEARIZABLE) {
                        few = without;
                        smaller = true;
                    }
                }
            }
            if (!smaller && piece == 1) {
                break;
            }
            piece = Math.max(1, piece / 2);
        }
        return few;
    }

    /**
     * Erases the results of all deletes from a non-linearizable history, so that the history can be shrunk further. If
     * the history would become linearizable without those results, it is returned unchanged.
     *
     * <p>A delete's result gets in the way of shrinking a history. The result says whether the key existed, but not
     * which write was responsible. As long as such a result remains, the shrinker must therefore keep all writes.
     */
    private List<Operation> withoutAnswersOfDeletes(List<Operation> operations, long deadlineNanos) {
        List<Operation> quiet = new ArrayList<>();
        for (Operation operation : operations) {
            quiet.add(
                    operation.kind() == Kind.DELETE && operation.isOk()
                            ? Operation.delete(
                                    operation.process(),
                                    operation.key(),
                                    null,
                                    operation.invokedNanos(),
                                    operation.returnedNanos())
                            : operation);
        }
        Search search = new Search(quiet, initial, maxStepsPerKey, deadlineNanos);
        return search.run() == Verdict.Answer.NOT_LINEARIZABLE ? quiet : new ArrayList<>(operations);
    }

    /**
     * Returns a copy of the list without the operations at the positions from {@code from} to {@code to}. An operation
     * in that range is kept if a remaining operation refers to it.
     */
    private static List<Operation> without(List<Operation> operations, int from, int to) {
        List<Operation> kept = new ArrayList<>(operations.subList(0, from));
        kept.addAll(operations.subList(to, operations.size()));
        boolean anyWriteMatters = false;
        Set<String> seen = new HashSet<>();
        for (Operation operation : kept) {
            // A kept operation needs the write that explains its result. Two kinds of result do not reveal which write
            // that was: a failed compare-and-set, and the result of a delete. If a kept operation has such a result,
            // all writes must therefore be kept.
            anyWriteMatters |= isRefusal(operation) || (operation.kind() == Kind.DELETE && operation.answer() != null);
            if (operation.kind() == Kind.READ) {
                seen.add(String.valueOf(operation.value()));
            } else if (operation.kind() == Kind.CAS) {
                seen.add(String.valueOf(operation.expected()));
            }
        }
        List<Operation> needed = new ArrayList<>();
        List<Operation> others = new ArrayList<>(operations.subList(from, to));
        for (boolean more = true; more; ) {
            more = false;
            for (Iterator<Operation> rest = others.iterator(); rest.hasNext(); ) {
                Operation operation = rest.next();
                boolean writes = operation.kind() != Kind.READ && !isRefusal(operation);
                if (writes && (anyWriteMatters || seen.contains(String.valueOf(operation.value())))) {
                    // A retained operation may itself refer to another write.
                    more |= operation.kind() == Kind.CAS && seen.add(String.valueOf(operation.expected()));
                    needed.add(operation);
                    rest.remove();
                }
            }
        }
        List<Operation> result = new ArrayList<>(operations.subList(0, from));
        result.addAll(needed);
        result.addAll(operations.subList(to, operations.size()));
        return result;
    }

    private static boolean isRefusal(Operation operation) {
        return operation.kind() == Kind.CAS && Boolean.FALSE.equals(operation.answer());
    }
}
