package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand.CopyPart;
import io.elastickv.embedded.internal.command.field.CopyId;
import java.util.List;
import java.util.stream.Stream;

/**
 * The progress of a merge that is copying slots to this shard. The copied entries are in the shard's store, in slots
 * that the shard does not own yet. Immutable.
 *
 * @param parts the number of parts that have been applied
 * @param lastPartMillis the log time at which the latest part was applied
 * @param sessions the source shard's client sessions that have arrived so far
 */
public record PartialCopy(CopyId id, int parts, long lastPartMillis, List<MergeChunk.Session> sessions) {

    /** The time without a new part after which the sender is assumed to have given up. */
    private static final long ABANDONED_MILLIS = 60_000;

    public PartialCopy {
        sessions = List.copyOf(sessions);
    }

    /** Returns the progress after the next part has been applied. */
    PartialCopy after(CopyPart part, long nowMillis) {
        List<MergeChunk.Session> all = Stream.concat(sessions.stream(), part.data().sessions().stream())
                .toList();
        return new PartialCopy(id, parts + 1, nowMillis, all);
    }

    /** Returns whether no part has arrived for so long that the copied entries should be deleted. */
    public boolean isAbandoned(long nowMillis) {
        return nowMillis - lastPartMillis >= ABANDONED_MILLIS;
    }
}
