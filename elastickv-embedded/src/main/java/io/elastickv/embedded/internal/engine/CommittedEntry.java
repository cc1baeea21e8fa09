package io.elastickv.embedded.internal.engine;

import org.jspecify.annotations.Nullable;

/**
 * A committed log entry. An entry holds either a command or the list of the Raft group's members. A list of members is
 * written for every member change, and as the first entry of each term.
 *
 * @param index the position in the log
 * @param term the term of the leader that created the entry
 * @param command the proposed bytes, which must not be modified, or null if the protocol created the entry
 * @param members the members as of this entry, which a checkpoint at this index must store
 * @param proposal the object that was passed to {@link ConsensusProtocol#propose} for this entry. The value is null
 *     unless this node proposed the entry and is still waiting for the outcome.
 */
public record CommittedEntry(
        long index,
        long term,
        byte @Nullable [] command,
        Members members,
        @Nullable Object proposal) {}
