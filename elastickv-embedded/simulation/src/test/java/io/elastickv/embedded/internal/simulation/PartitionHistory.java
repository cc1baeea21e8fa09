package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.history.Verdict.Answer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records the operations on one partition, and decides whether they are linearizable with respect to a sorted map. A
 * range operation covers many keys, so the keys cannot be checked separately.
 *
 * <p>The search is the algorithm of Wing and Gong (1993), with Lowe's cache of visited configurations (2017). A write
 * with an unknown outcome may take effect once, at any time after its invocation, or never. An entry with a time to
 * live may disappear at any time, but never reappears.
 */
final class PartitionHistory {

    private static final int OPERATIONS_SHOWN = 12;

    /**
     * Makes the linearizability check prefer explanations in which few writes with an unknown outcome took effect. The
     * check builds possible orders of the operations step by step, and always extends the order with the highest score.
     * An order gains one point for each completed operation in it, and loses this many points for each write with an
     * unknown outcome.
     *
     * <p>Without the penalty, the search would try all subsets of the unknown writes before correcting a wrong order.
     */
    private static final int UNKNOWN_WRITE_PENALTY = 8;

    /**
     * An operation that has taken effect or may take effect.
     *
     * @param result the result, or null if the outcome is unknown
     */
    private record Operation(
            PartitionRequest request, @Nullable Object result, long invokedNanos, long returnedNanos) {
        @Override
        public String toString() {
            return "[" + invokedNanos / 1000 + " .. " + (result == null ? "?" : returnedNanos / 1000) + "] " + request
                    + (result == null ? ", outcome unknown" : " -> " + result);
        }
    }

    /** The operations that have been placed in the linear order, and the entries that this order produces. */
    private record Configuration(BitSet completed, BitSet unknown, NavigableMap<Integer, String> entries) {
        int progress() {
            return completed.cardinality() - UNKNOWN_WRITE_PENALTY * unknown.cardinality();
        }
    }

    private final List<Operation> completed = new ArrayList<>();
    private final List<Operation> unknown = new ArrayList<>();

    /** The entries that were written with a time to live. Values are unique. */
    private final Set<Map.Entry<Integer, String>> expiring = new HashSet<>();

    private Configuration furthest = new Configuration(new BitSet(), new BitSet(), new TreeMap<>());

    void addCompleted(PartitionRequest request, Object result, long invokedNanos, long returnedNanos) {
        completed.add(new Operation(request, result, invokedNanos, returnedNanos));
        noteExpiry(request);
    }

    void addUnknown(PartitionRequest request, long invokedNanos) {
        unknown.add(new Operation(request, null, invokedNanos, Long.MAX_VALUE));
        noteExpiry(request);
    }

    private void noteExpiry(PartitionRequest request) {
        if (request instanceof PartitionRequest.Put put && put.ttlMillis() > 0) {
            for (int key = put.first(); key <= put.last(); key++) {
                expiring.add(Map.entry(key, put.value()));
            }
        }
    }

    /** Returns whether the entry was written with a time to live. */
    boolean expires(Map.Entry<Integer, String> entry) {
        return expiring.contains(entry);
    }

    /** Searches for a linear order, and gives up after {@code maxSteps} configurations. */
    Answer check(long maxSteps) {
        completed.sort(Comparator.comparingLong(Operation::invokedNanos));
        furthest = new Configuration(new BitSet(), new BitSet(), new TreeMap<>());
        Map<List<Object>, List<BitSet>> visited = new HashMap<>();
        Queue<Configuration> queue = new PriorityQueue<>(
                Comparator.comparingInt(Configuration::progress).reversed());
        queue.add(furthest);
        long steps = 0;
        while (!queue.isEmpty()) {
            Configuration current = queue.remove();
            // Skip this candidate order of operations if an earlier candidate reached the same state and left at least
            // the same choices open. The choices are the writes with an unknown outcome, each of which can be applied
            // at most once. For example, the earlier candidate applied only the write A, and this candidate applied A
            // and B. The earlier candidate can then continue in every way that this one can.
            List<BitSet> earlier =
                    visited.computeIfAbsent(List.of(current.completed, current.entries), key -> new ArrayList<>());
            if (earlier.stream().anyMatch(used -> used.stream().allMatch(current.unknown::get))) {
                continue;
            }
            earlier.add(current.unknown);
            if (current.completed.cardinality() == completed.size()) {
                return Answer.LINEARIZABLE;
            }
            if (++steps > maxSteps) {
                return Answer.UNDECIDED;
            }
            if (current.completed.cardinality() > furthest.completed.cardinality()) {
                furthest = current;
            }
            queue.addAll(successors(current));
        }
        return Answer.NOT_LINEARIZABLE;
    }

    /** Returns the configurations that can follow. */
    private List<Configuration> successors(Configuration current) {
        // An operation can be next only if it was invoked before every remaining operation returned.
        List<Integer> candidates = new ArrayList<>();
        long horizonNanos = Long.MAX_VALUE;
        for (int i = current.completed.nextClearBit(0);
                i < completed.size() && completed.get(i).invokedNanos <= horizonNanos;
                i = current.completed.nextClearBit(i + 1)) {
            Operation operation = completed.get(i);
            if (operation.request.reads()
                    && operation.request.applyTo(current.entries).equals(operation.result)) {
                // If a read's result matches the current state, place the read next. A read changes nothing, so this
                // choice cannot rule out a valid order.
                return List.of(new Configuration(with(current.completed, i), current.unknown, current.entries));
            }
            candidates.add(i);
            horizonNanos = Math.min(horizonNanos, operation.returnedNanos);
        }
        List<Configuration> successors = new ArrayList<>();
        for (int i : candidates) {
            Operation operation = completed.get(i);
            if (!operation.request.reads()) {
                NavigableMap<Integer, String> entries = new TreeMap<>(current.entries);
                if (operation.request.applyTo(entries).equals(operation.result)) {
                    successors.add(new Configuration(with(current.completed, i), current.unknown, entries));
                }
            }
        }
        for (Map.Entry<Integer, String> entry : current.entries.entrySet()) {
            if (expires(entry)) {
                NavigableMap<Integer, String> entries = new TreeMap<>(current.entries);
                entries.remove(entry.getKey());
                successors.add(new Configuration(current.completed, current.unknown, entries));
            }
        }
        for (int i = current.unknown.nextClearBit(0); i < unknown.size(); i = current.unknown.nextClearBit(i + 1)) {
            if (unknown.get(i).invokedNanos <= horizonNanos) {
                NavigableMap<Integer, String> entries = new TreeMap<>(current.entries);
                unknown.get(i).request.applyTo(entries);
                if (!entries.equals(current.entries)) {
                    successors.add(new Configuration(current.completed, with(current.unknown, i), entries));
                }
            }
        }
        return successors;
    }

    private static BitSet with(BitSet bits, int index) {
        BitSet copy = (BitSet) bits.clone();
        copy.set(index);
        return copy;
    }

    /** Describes the point at which the last failed search could not continue. */
    String explainFailure() {
        StringBuilder text = new StringBuilder("no order explains more than ");
        text.append(furthest.completed.cardinality()).append(" of its ").append(completed.size());
        text.append(" completed operations.\nThe longest order produces ").append(furthest.entries);
        text.append(
                "\nThe operations around its end follow, with times in microseconds. '>' marks the remaining ones.");
        int next = furthest.completed.nextClearBit(0);
        int end = Math.min(completed.size(), next + OPERATIONS_SHOWN);
        for (int i = Math.max(0, next - OPERATIONS_SHOWN); i < end; i++) {
            text.append(furthest.completed.get(i) ? "\n    " : "\n  > ").append(completed.get(i));
        }
        unknown.forEach(operation -> text.append("\n  ? ").append(operation));
        return text.toString();
    }
}
