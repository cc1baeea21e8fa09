package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What a node has learned from watching a {@link RollCall}.
 *
 * @param rollCall the number of the roll call
 * @param reached the names of the nodes that the node has reached at some time during the roll call
 */
record Silence(long rollCall, Length length, Set<String> reached) {
    /** How long the roll call has lasted. */
    enum Length {
        SHORT,
        /** The silent instances serve no group that waits. */
        STRICT,
        /** The silent instances serve nothing, unless they run without their meeting place. */
        FULL
    }

    boolean hasLasted(ClusterRecord record, Length least) {
        return rollCall != 0 && record.rollCall == rollCall && length.compareTo(least) >= 0;
    }

    /** Returns the instances that have given no sign of life for the given time. */
    List<Instance> silent(ClusterRecord record, Length least) {
        return hasLasted(record, least) ? unanswered(record, false) : List.of();
    }

    /** Returns the instances without an answer that the node has reached, or those that it has not reached. */
    List<Instance> unanswered(ClusterRecord record, boolean wereReached) {
        // A new instance may have the name of a crashed instance, and then answers for that name.
        Set<String> answering = new HashSet<>();
        record.instances.values().stream()
                .filter(one -> record.answered.contains(one.id()))
                .forEach(one -> answering.add(one.name()));
        return record.instances.values().stream()
                .filter(one -> !record.answered.contains(one.id()))
                .filter(one -> wereReached == (reached.contains(one.name()) && !answering.contains(one.name())))
                .toList();
    }
}
