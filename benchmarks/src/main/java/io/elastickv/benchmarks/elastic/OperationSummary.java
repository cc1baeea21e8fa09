package io.elastickv.benchmarks.elastic;

import io.elastickv.api.OperationInfo;
import io.elastickv.benchmarks.measure.Samples;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Describes a list of placement operations in text. */
record OperationSummary(List<OperationInfo> operations) {

    /** Returns the number of operations of each kind. */
    Map<OperationInfo.Kind, Integer> byKind() {
        Map<OperationInfo.Kind, Integer> counts = new TreeMap<>();
        operations.forEach(operation -> counts.merge(operation.kind(), 1, Integer::sum));
        return counts;
    }

    /** Returns the number of operations that affect a shard whose ID is not in {@code shards}. */
    long countOutside(Set<Integer> shards) {
        return operations.stream()
                .flatMapToInt(operation -> operation.shard().stream())
                .filter(shard -> !shards.contains(shard))
                .count();
    }

    /** Describes the durations of the completed replica moves, and counts the moves that are running or aborted. */
    String moves() {
        Samples seconds = new Samples();
        int completed = 0;
        int others = 0;
        for (OperationInfo operation : operations) {
            if (operation.kind() != OperationInfo.Kind.MOVE_REPLICA) {
                continue;
            }
            if (operation.outcome() == OperationInfo.Outcome.DONE) {
                seconds.add(millis(operation) / 1e3);
                completed++;
            } else {
                others++;
            }
        }
        String durations = completed == 0
                ? "no completed replica move"
                : String.format(
                        Locale.ROOT, "replica move median %.1f s, longest %.1f s", seconds.median(), seconds.max());
        return others == 0 ? durations : durations + " (" + others + " running or aborted)";
    }

    /** Prints one line for each operation. */
    void printEach() {
        operations.forEach(one -> System.out.println("  " + one.started() + " "
                + (one.isRunning() ? "" : millis(one) + " ms ")
                + one.kind() + " " + one.what() + " [" + one.by() + "] "
                + one.outcome() + (one.note().isEmpty() ? "" : ": " + one.note())));
    }

    private static long millis(OperationInfo ended) {
        return Duration.between(ended.started(), ended.ended().orElseThrow()).toMillis();
    }
}
