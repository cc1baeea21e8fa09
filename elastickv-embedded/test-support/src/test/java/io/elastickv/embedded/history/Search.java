package io.elastickv.embedded.history;

import io.elastickv.embedded.history.Operation.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the history of one register is linearizable.
 *
 * <p>The algorithm goes through the start and end events of all operations in time order. After each event, it knows
 * every state that the register (a single key) could be in. Such a state is called a configuration. It consists of the
 * register's value and the set of in-flight operations that have already taken effect.
 *
 * <p>The search applies each operation as late as possible (Lowe's just-in-time linearization, "Testing for
 * linearizability", 2017, section 4). The latest possible moment is when the operation returns. Other in-flight
 * operations may have taken effect before it. The search therefore tries every sequence of in-flight operations that
 * ends with the returning operation.
 *
 * <p>Configurations are memoized, and are pruned using two facts about registers:
 *
 * <ul>
 *   <li>An operation that does not change the value is treated as having taken effect as soon as its result fits the
 *       value. For example, an in-flight read that returned 5 takes effect as soon as the register holds 5.
 *   <li>The linearizability search applies an operation with an unknown outcome only when another in-flight operation
 *       needs it. For example, a write of 5 that timed out may take effect at any later time or never, so the search
 *       applies the write only to explain a result such as a read of 5. If two candidate states differ only in whether
 *       that write has been applied, the search keeps only the state in which it has not, because the write can still
 *       be applied there later.
 * </ul>
 */
final class Search {

    /**
     * One possible state of the register (a single key) at some point in the history. {@code content} is the register's
     * value. The two bit sets mark the operations that are running at that point and have already taken effect, with
     * one bit per operation. {@code returning} marks those that will return a result later in the history, and
     * {@code unknown} marks those whose outcome the client never learned.
     */
    private record Configuration(@Nullable String content, BitSet returning, BitSet unknown) {}

    /** The key under which configurations are memoized. */
    private record Shape(@Nullable String content, BitSet returning) {}

    private record Event(long nanos, boolean isReturn, Operation operation, int number) {}

    private final List<Operation> operations;
    private final @Nullable String initial;
    private final long maxSteps;
    private final long deadlineNanos;
    private long steps;

    private final IdentityHashMap<Operation, Integer> slots = new IdentityHashMap<>();
    private final List<@Nullable Operation> pending = new ArrayList<>();
    private final BitSet free = new BitSet();
    private int[] lookers = {};
    private int[] movers = {};

    /** The operation whose result cannot be explained. Null unless the history is not linearizable. */
    @Nullable
    Operation stuck;

    /** The values that the register may have held when the search got stuck. */
    List<@Nullable String> possibleContents = List.of();

    /** The operations that were in flight when the search got stuck. */
    List<Operation> underWay = List.of();

    Search(List<Operation> operations, @Nullable String initial, long maxSteps, long deadlineNanos) {
        this.operations = operations;
        this.initial = initial;
        this.maxSteps = maxSteps;
        this.deadlineNanos = deadlineNanos;
    }

    private static final class OutOfBounds extends Exception {
        private static final long serialVersionUID = 1L;
    }

    Verdict.Answer run() {
        List<Event> events = new ArrayList<>();
        int number = 0;
        for (Operation operation : relevant()) {
            events.add(new Event(operation.invokedNanos(), false, operation, number));
            if (operation.isOk()) {
                events.add(new Event(operation.returnedNanos(), true, operation, number));
            }
            number++;
        }
        // Events with the same timestamp count as concurrent, so invocations are sorted before returns.
        events.sort(Comparator.comparingLong(Event::nanos)
                .thenComparing(Event::isReturn)
                .thenComparingInt(Event::number));
        List<Configuration> configurations = List.of(new Configuration(initial, new BitSet(), new BitSet()));
        try {
            for (Event event : events) {
                if (event.isReturn) {
                    List<Configuration> next = afterReturn(configurations, event.operation);
                    if (next.isEmpty()) {
                        stuck = event.operation;
                        possibleContents = configurations.stream()
                                .map(Configuration::content)
                                .distinct()
                                .toList();
                        underWay = pending.stream().filter(Objects::nonNull).toList();
                        return Verdict.Answer.NOT_LINEARIZABLE;
                    }
                    configurations = next;
                    release(event.operation);
                } else {
                    enter(event.operation);
                }
            }
        } catch (OutOfBounds e) {
            return Verdict.Answer.UNDECIDED;
        }
        return Verdict.Answer.LINEARIZABLE;
    }

    /**
     * Returns the operations that matter for the search. An operation is left out if it had no effect and also returned
     * no result.
     */
    private List<Operation> relevant() {
        List<Operation> relevant = new ArrayList<>();
        for (Operation operation : operations) {
            if (operation.isOk() || (operation.isUnknown() && operation.kind() != Kind.READ)) {
                relevant.add(operation);
            }
        }
        return relevant;
    }

    private void enter(Operation operation) {
        int slot = free.isEmpty() ? pending.size() : free.nextSetBit(0);
        if (slot == pending.size()) {
            pending.add(operation);
        } else {
            free.clear(slot);
            pending.set(slot, operation);
        }
        slots.put(operation, slot);
    }

    private void release(Operation operation) {
        int slot = Objects.requireNonNull(slots.remove(operation));
        pending.set(slot, null);
        free.set(slot);
    }

    private List<Configuration> afterReturn(List<Configuration> before, Operation returning) throws OutOfBounds {
        int target = Objects.requireNonNull(slots.get(returning));
        choose();
        Memo seen = new Memo();
        Memo result = new Memo();
        // Explore first the register states (configurations) that have applied the fewest operations with an unknown
        // outcome, such as timed-out writes. Such a state can still apply those operations later. An otherwise equal
        // state that has already applied them adds no possibilities, so it can be skipped when it comes up.
        PriorityQueue<Configuration> open =
                new PriorityQueue<>(Comparator.comparingInt(c -> c.unknown().cardinality()));
        ArrayDeque<Configuration> found = new ArrayDeque<>();
        for (Configuration configuration : before) {
            Configuration settled = settle(configuration);
            if (seen.add(settled)) {
                open.add(settled);
            }
        }
        while (!open.isEmpty()) {
            Configuration configuration = open.poll();
            if (++steps > maxSteps || ((steps & 1023) == 0 && System.nanoTime() - deadlineNanos > 0)) {
                throw new OutOfBounds();
            }
            if (configuration.returning.get(target)) {
                BitSet rest = (BitSet) configuration.returning.clone();
                rest.clear(target);
                Configuration done = new Configuration(configuration.content, rest, configuration.unknown);
                if (result.add(done)) {
                    found.add(done);
                }
                continue;
            }
            for (int slot : movers) {
                Operation operation = Objects.requireNonNull(pending.get(slot));
                if (configuration.returning.get(slot)
                        || configuration.unknown.get(slot)
                        || !allowed(operation, configuration.content)) {
                    continue;
                }
                String after = contentAfter(operation, configuration.content);
                if (operation.isUnknown() && !isOfUse(after, configuration)) {
                    continue; // Applying the operation would use it up without benefit.
                }
                BitSet ok = configuration.returning;
                BitSet unknown = configuration.unknown;
                if (operation.isUnknown()) {
                    unknown = (BitSet) unknown.clone();
                    unknown.set(slot);
                } else {
                    ok = (BitSet) ok.clone();
                    ok.set(slot);
                }
                Configuration next = settle(new Configuration(after, ok, unknown));
                if (seen.add(next)) {
                    open.add(next);
                }
            }
        }
        return new ArrayList<>(found);
    }

    /** Finds the in-flight operations that depend on the register's value, and those that may change the value. */
    private void choose() {
        List<Integer> looking = new ArrayList<>();
        for (int slot = 0; slot < pending.size(); slot++) {
            Operation operation = pending.get(slot);
            if (operation != null && dependsOnContent(operation)) {
                looking.add(slot);
            }
        }
        List<Integer> moving = new ArrayList<>();
        for (int slot = 0; slot < pending.size(); slot++) {
            Operation operation = pending.get(slot);
            if (operation == null || changesNothing(operation)) {
                continue;
            }
            boolean useful = operation.isOk();
            for (int i = 0; !useful && i < looking.size(); i++) {
                int place = looking.get(i);
                useful = place != slot && fits(Objects.requireNonNull(pending.get(place)), operation.value());
            }
            if (useful) {
                moving.add(slot);
            }
        }
        lookers = looking.stream().mapToInt(Integer::intValue).toArray();
        movers = moving.stream().mapToInt(Integer::intValue).toArray();
    }

    private static boolean dependsOnContent(Operation operation) {
        return switch (operation.kind()) {
            case READ, CAS -> true;
            case WRITE -> false;
            case DELETE -> operation.answer() != null;
        };
    }

    /** Returns whether {@code content} is the value that {@code looker} requires. */
    private static boolean fits(Operation looker, @Nullable String content) {
        return (looker.kind() == Kind.CAS && looker.answer() == null)
                ? Objects.equals(looker.expected(), content)
                : allowed(looker, content);
    }

    /**
     * Returns whether an in-flight operation requires the register to hold {@code content} instead of its current
     * value.
     */
    private boolean isOfUse(@Nullable String content, Configuration now) {
        for (int slot : lookers) {
            Operation looker = Objects.requireNonNull(pending.get(slot));
            if (!now.returning.get(slot)
                    && !now.unknown.get(slot)
                    && fits(looker, content)
                    && !fits(looker, now.content)) {
                return true;
            }
        }
        return false;
    }

    /** Applies the operations that change nothing and whose results match the current value. */
    private Configuration settle(Configuration configuration) {
        BitSet more = null;
        for (int slot : lookers) {
            Operation operation = Objects.requireNonNull(pending.get(slot));
            if (operation.isOk()
                    && changesNothing(operation)
                    && !configuration.returning.get(slot)
                    && allowed(operation, configuration.content)) {
                if (more == null) {
                    more = (BitSet) configuration.returning.clone();
                }
                more.set(slot);
            }
        }
        return more == null ? configuration : new Configuration(configuration.content, more, configuration.unknown);
    }

    private static boolean changesNothing(Operation operation) {
        return switch (operation.kind()) {
            case READ -> true;
            case WRITE -> false;
            case CAS, DELETE -> Boolean.FALSE.equals(operation.answer());
        };
    }

    /** Returns whether the operation's result is possible on a register that holds {@code content}. */
    static boolean allowed(Operation operation, @Nullable String content) {
        return switch (operation.kind()) {
            case READ -> Objects.equals(operation.value(), content);
            case WRITE -> true;
            case CAS ->
                operation.answer() == null || operation.answer() == Objects.equals(operation.expected(), content);
            case DELETE -> operation.answer() == null || operation.answer() == (content != null);
        };
    }

    /** Returns the register's value after the operation. */
    static @Nullable String contentAfter(Operation operation, @Nullable String content) {
        return switch (operation.kind()) {
            case READ -> content;
            case WRITE -> operation.value();
            case CAS -> Objects.equals(operation.expected(), content) ? operation.value() : content;
            case DELETE -> null;
        };
    }

    /** The visited configurations, excluding those that another configuration subsumes. */
    private static final class Memo {

        private final Map<Shape, List<long[]>> seen = new HashMap<>();

        /** Adds the configuration, and returns whether it is new. */
        boolean add(Configuration configuration) {
            long[] used = configuration.unknown.toLongArray();
            List<long[]> known = seen.computeIfAbsent(
                    new Shape(configuration.content, configuration.returning), shape -> new ArrayList<>());
            for (long[] one : known) {
                if (isSubset(one, used)) {
                    return false;
                }
            }
            known.add(used);
            return true;
        }

        private static boolean isSubset(long[] small, long[] large) {
            if (Arrays.equals(small, large)) {
                return true;
            }
            for (int i = 0; i < small.length; i++) {
                long other = i < large.length ? large[i] : 0;
                if ((small[i] & ~other) != 0) {
                    return false;
                }
            }
            return true;
        }
    }
}
