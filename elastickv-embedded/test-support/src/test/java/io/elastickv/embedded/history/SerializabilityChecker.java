package io.elastickv.embedded.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks strict serializability by searching for a cycle in the dependency graph, as the Elle checker does.
 *
 * <p>Each transaction writes its own number as the value, and reads every key before writing that key. Each write
 * therefore identifies the version that it replaced, so the order of each key's versions is known.
 */
public final class SerializabilityChecker {
    /**
     * The end time of a transaction with an unknown outcome. Such a transaction counts as committed if another
     * transaction has read one of its writes.
     */
    public static final long UNKNOWN = Long.MAX_VALUE;

    /**
     * A recorded transaction.
     *
     * @param reads for each key read, the number of the transaction that wrote the value, or 0 if there was none
     */
    public record Txn(long number, long beganNanos, long endedNanos, Map<String, Long> reads, Set<String> writes) {}

    private final Map<Object, List<Object>> successors = new HashMap<>();
    private final Map<Object, Integer> predecessors = new HashMap<>();

    private SerializabilityChecker() {}

    /** Checks the history and returns a description of the violation, if there is one. */
    public static Optional<String> check(Collection<Txn> history) {
        Map<Long, Txn> byNumber = history.stream().collect(Collectors.toMap(Txn::number, txn -> txn));
        Set<Txn> committed =
                history.stream().filter(txn -> txn.endedNanos != UNKNOWN).collect(Collectors.toSet());
        SerializabilityChecker graph = new SerializabilityChecker();
        Map<Map.Entry<String, Long>, Txn> overwriters = new HashMap<>();
        for (Queue<Txn> open = new ArrayDeque<>(committed); !open.isEmpty(); ) {
            Txn txn = open.remove();
            for (Map.Entry<String, Long> read : txn.reads.entrySet()) {
                Txn writer = byNumber.get(read.getValue());
                if (read.getValue() != 0 && (writer == null || !writer.writes.contains(read.getKey()))) {
                    return Optional.of("an aborted write was read by " + txn);
                }
                if (writer != null && committed.add(writer)) {
                    open.add(writer);
                }
                if (txn.writes.contains(read.getKey()) && overwriters.put(read, txn) != null) {
                    return Optional.of("a lost update of " + read);
                }
                graph.edge(writer, txn);
            }
        }
        committed.forEach(txn -> txn.reads.entrySet().forEach(read -> graph.edge(txn, overwriters.get(read))));
        graph.addRealTime(committed);
        return graph.findCycle();
    }

    /**
     * Adds the real-time order through a chain of timestamp nodes, which avoids an edge for every pair of transactions.
     */
    private void addRealTime(Set<Txn> committed) {
        TreeSet<Long> ends = committed.stream().map(Txn::endedNanos).collect(Collectors.toCollection(TreeSet::new));
        ends.forEach(end -> edge(ends.lower(end), end));
        for (Txn txn : committed) {
            edge(txn, txn.endedNanos);
            edge(ends.lower(txn.beganNanos), txn);
        }
    }

    private void edge(@Nullable Object from, @Nullable Object to) {
        if (from != null && to != null && !from.equals(to)) {
            successors.computeIfAbsent(from, any -> new ArrayList<>()).add(to);
            predecessors.merge(to, 1, Integer::sum);
        }
    }

    /**
     * Searches for a cycle with a topological sort. Any graph node that the sort cannot place is in a cycle or is
     * reachable from a cycle.
     */
    private Optional<String> findCycle() {
        Queue<Object> free = new ArrayDeque<>(successors.keySet());
        free.removeIf(predecessors::containsKey);
        while (!free.isEmpty()) {
            for (Object next : successors.getOrDefault(free.remove(), List.of())) {
                if (predecessors.compute(next, (same, count) -> count == 1 ? null : count - 1) == null) {
                    free.add(next);
                }
            }
        }
        return predecessors.keySet().stream()
                .filter(Txn.class::isInstance)
                .map(Txn.class::cast)
                .min(Comparator.comparingLong(Txn::endedNanos))
                .map(txn -> "a cycle near " + txn);
    }
}
