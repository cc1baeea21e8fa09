package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.RangeCommand;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Counts how often range operations meet each situation of interest, such as a concurrent split. A test can then notice
 * if the simulation never reaches a situation.
 */
final class RangeCoverage {

    /** The store removes a range lazily if the range has more keys than this. */
    static final int SMALL_RANGE_KEYS = 32;

    /**
     * A situation that the simulation must reach with at least one seed. Some situations are operations that overlap
     * another event:
     *
     * <ul>
     *   <li>An operation overlaps a split or a merge if the operation is in flight during the handover. The handover
     *       starts when the old shard stops serving the partition, and ends when the new shard applies its next
     *       command.
     *   <li>An operation overlaps a crash if a process with a replica of the partition dies while the operation is in
     *       flight.
     * </ul>
     */
    enum Situation {
        READ_DURING_SPLIT,
        READ_DURING_MERGE,
        READ_DURING_CRASH,
        DELETE_DURING_SPLIT,
        DELETE_DURING_MERGE,
        DELETE_DURING_CRASH,
        /** A range delete removed so many keys that the store removes them lazily. */
        LARGE_DELETE,
        /** The log contains a second attempt of a range delete that was already executed. */
        REPEATED_DELETE,
        /**
         * The source shard applied a range delete while a merge was copying the partition, and the merge forwarded the
         * delete to the target shard.
         */
        DELETE_DURING_COPY,
        /** A range read found an expired key, and had to record the expiry in the log. */
        READ_OF_EXPIRED_KEY,
        /** A client gave up on a write to a partition without learning the outcome. */
        UNKNOWN_WRITE,
        /** A store did a step of background work. */
        UPKEEP_STEP
    }

    /**
     * The owner of a slot, and the end times of the most recent events that affected the slot. For an event that is
     * still in progress, the end time lies in the future.
     */
    private static final class Timeline {
        int owner = -1;
        long splitEndNanos = -1;
        long mergeEndNanos = -1;
        long crashNanos = -1;
    }

    final Map<Situation, Long> counts = new EnumMap<>(Situation.class);

    private final VirtualTime time;
    private final Map<Partition, Timeline> timelines = new HashMap<>();

    /** The session ID and the sequence number of each executed range delete. */
    private final Set<List<Long>> deletes = new HashSet<>();

    RangeCoverage(VirtualTime time) {
        this.time = time;
    }

    void count(Situation situation) {
        counts.merge(situation, 1L, Long::sum);
    }

    /** Observes a command when the first replica of a shard has applied it. */
    void applied(Replica replica, byte[] payload, CommandResult result) {
        Envelope envelope = CommandCodec.decode(payload);
        Command command = envelope.command();
        if (command instanceof RangeCommand.Delete
                && result instanceof CommandResult.Count
                && !deletes.add(List.of(envelope.sessionId(), envelope.sequence()))) {
            count(Situation.REPEATED_DELETE);
        }
        if (command instanceof OwnershipCommand.CopyPart part
                && !part.removedRanges().isEmpty()) {
            count(Situation.DELETE_DURING_COPY);
        }
        for (Partition partition : Partition.ALL) {
            Timeline timeline = timeline(partition);
            if (owns(replica, partition)) {
                timeline.owner = replica.groupId;
                timeline.splitEndNanos = Math.min(timeline.splitEndNanos, time.now());
                timeline.mergeEndNanos = Math.min(timeline.mergeEndNanos, time.now());
            } else if (timeline.owner == replica.groupId) {
                timeline.owner = -1;
                if (command instanceof OwnershipCommand.SplitShard) {
                    timeline.splitEndNanos = Long.MAX_VALUE;
                } else {
                    timeline.mergeEndNanos = Long.MAX_VALUE;
                }
            }
        }
    }

    void crashed(Replica replica) {
        for (Partition partition : Partition.ALL) {
            Timeline timeline = timeline(partition);
            if (timeline.owner >= 0 && timeline.owner == replica.groupId) {
                timeline.crashNanos = time.now();
            }
        }
    }

    private static boolean owns(Replica replica, Partition partition) {
        return replica.machine.ownership().slots().contains(partition.slot());
    }

    private Timeline timeline(Partition partition) {
        return timelines.computeIfAbsent(partition, unused -> new Timeline());
    }

    /** Observes an operation at the time when its client receives the result. */
    void completed(Call.InPartition call, Object result, long invokedNanos) {
        if (!call.request().isRange()) {
            return;
        }
        boolean reads = call.request().reads();
        Timeline timeline = timeline(call.partition());
        if (timeline.splitEndNanos >= invokedNanos) {
            count(reads ? Situation.READ_DURING_SPLIT : Situation.DELETE_DURING_SPLIT);
        }
        if (timeline.mergeEndNanos >= invokedNanos) {
            count(reads ? Situation.READ_DURING_MERGE : Situation.DELETE_DURING_MERGE);
        }
        if (timeline.crashNanos >= invokedNanos) {
            count(reads ? Situation.READ_DURING_CRASH : Situation.DELETE_DURING_CRASH);
        }
        if (!reads && result instanceof Long deleted && deleted > SMALL_RANGE_KEYS) {
            count(Situation.LARGE_DELETE);
        }
    }
}
