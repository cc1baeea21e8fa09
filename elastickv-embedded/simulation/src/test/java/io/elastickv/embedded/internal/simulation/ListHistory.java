package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks a history of operations that read lists and append to lists, as the Elle checker does (Kingsbury and Alvaro,
 * VLDB 2020). A list is stored as text. Each element is the number of the appending operation, followed by a comma.
 *
 * <p>Three things show that one operation must precede another: the order of the appended elements, the results of the
 * reads, and the operations' real-time order. The history is strictly serializable if these "must precede" relations
 * together form no cycle.
 */
final class ListHistory {

    /**
     * An atomic operation that reads several lists, and appends the operation's number to some of the lists that were
     * read.
     */
    static final class Operation {
        final ServiceCall call;
        private final int number;
        private final List<Bytes> reads;
        private final List<Bytes> appends;

        /** The lists that the operation returned, in the order of {@link #reads}, or no lists if it has no result. */
        private List<String> seen = List.of();

        private final List<Operation> successors = new ArrayList<>();
        private boolean applied;
        private boolean visited;

        private Operation(int number, ServiceCall call, List<Bytes> reads, List<Bytes> appends) {
            this.number = number;
            this.call = call;
            this.reads = reads;
            this.appends = appends;
        }

        String element() {
            return number + ",";
        }

        void saw(List<String> lists) {
            seen = lists;
        }

        @Override
        public String toString() {
            return call + (seen.isEmpty() ? "" : " with the result " + seen);
        }
    }

    private final List<Operation> operations = new ArrayList<>();

    int size() {
        return operations.size();
    }

    Operation add(ServiceCall call, List<Bytes> reads, List<Bytes> appends) {
        Operation operation = new Operation(operations.size(), call, reads, appends);
        operations.add(operation);
        return operation;
    }

    /**
     * Checks the history against the final lists.
     *
     * @param appliedWithoutResult is called for each operation that took effect although it returned no result
     * @throws Violation if the history is not strictly serializable
     */
    void check(Map<Bytes, String> finalLists, Runnable appliedWithoutResult) {
        Map<Bytes, List<Operation>> orders = new LinkedHashMap<>();
        finalLists.forEach((key, list) -> orders.put(key, parse(list)));
        for (Operation operation : operations) {
            checkEffect(operation, orders, finalLists);
            if (operation.applied && operation.call.result == ServiceCall.Result.UNKNOWN) {
                appliedWithoutResult.run();
            }
        }
        for (List<Operation> order : orders.values()) {
            for (int i = 1; i < order.size(); i++) {
                order.get(i - 1).successors.add(order.get(i));
            }
        }
        for (Operation operation : operations) {
            for (int i = 0; i < operation.seen.size(); i++) {
                Bytes key = operation.reads.get(i);
                orderRead(operation, key, operation.seen.get(i), finalLists.get(key), orders.get(key));
            }
            orderInRealTime(operation);
        }
        operations.forEach(operation -> findCycle(operation, new ArrayList<>()));
    }

    private List<Operation> parse(String list) {
        return list.isEmpty()
                ? List.of()
                : Stream.of(list.split(","))
                        .map(number -> operations.get(Integer.parseInt(number)))
                        .toList();
    }

    private static void checkEffect(Operation operation, Map<Bytes, List<Operation>> orders, Map<Bytes, String> lists) {
        int found = 0;
        for (Bytes key : operation.appends) {
            int times = Collections.frequency(orders.get(key), operation);
            if (times > 1) {
                throw new Violation("exactly once", operation + " took effect " + times + " times: " + lists.get(key));
            }
            found += times;
        }
        operation.applied = found > 0 || operation.call.result == ServiceCall.Result.OK;
        if (found > 0 && operation.call.result == ServiceCall.Result.NOT_APPLIED) {
            throw new Violation("not applied", operation + " took effect");
        }
        if (operation.applied && found < operation.appends.size()) {
            throw new Violation(
                    "lost writes",
                    operation + " is in only " + found + " of its lists: "
                            + operation.appends.stream().map(lists::get).toList());
        }
    }

    /**
     * Records where a read belongs in the order of operations. The read follows the last append in the list that was
     * read, and precedes the next append to that list.
     */
    private static void orderRead(Operation reader, Bytes key, String seen, String finalList, List<Operation> order) {
        boolean appends = reader.appends.contains(key);
        if (!finalList.startsWith(appends ? seen + reader.element() : seen)) {
            throw new Violation(
                    "results", reader + " does not match the final list " + key.toUtf8() + " = " + finalList);
        }
        int length = (int) seen.chars().filter(character -> character == ',').count();
        if (length > 0) {
            order.get(length - 1).successors.add(reader);
        }
        if (!appends && length < order.size()) {
            reader.successors.add(order.get(length));
        }
    }

    /** An operation without a result may take effect at any later time, so it precedes nothing in real time. */
    private void orderInRealTime(Operation earlier) {
        for (Operation later : earlier.call.result == ServiceCall.Result.OK ? operations : List.<Operation>of()) {
            if (later.applied && earlier.call.ended < later.call.began) {
                earlier.successors.add(later);
            }
        }
    }

    private static void findCycle(Operation operation, List<Operation> path) {
        if (operation.visited) {
            return;
        }
        int start = path.indexOf(operation);
        if (start >= 0) {
            throw new Violation(
                    "strict serializability",
                    "each of these operations must precede the next, and the last must precede the first:\n  "
                            + path.subList(start, path.size()).stream()
                                    .map(Operation::toString)
                                    .collect(Collectors.joining("\n  ")));
        }
        path.add(operation);
        operation.successors.forEach(next -> findCycle(next, path));
        path.remove(path.size() - 1);
        operation.visited = true;
    }
}
