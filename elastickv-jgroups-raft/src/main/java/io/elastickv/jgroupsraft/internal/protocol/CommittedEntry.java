package io.elastickv.jgroupsraft.internal.protocol;

import org.jspecify.annotations.Nullable;

/**
 * A committed log entry. An entry holds either a command or the members. The first entry of each term holds the
 * members, as does every member change.
 *
 * @param index the position in the log
 * @param term the term of the leader that created the entry
 * @param command the proposed bytes, which must not be modified, or null if the protocol created the entry
 * @param members the members as of this entry, which a checkpoint at this index must store
 * @param proposal the object that was passed to {@link SafeRaft#propose} if this node still waits for the entry
 */
public record CommittedEntry(
        long index,
        long term,
        byte @Nullable [] command,
        Members members,
        @Nullable Object proposal) {}
