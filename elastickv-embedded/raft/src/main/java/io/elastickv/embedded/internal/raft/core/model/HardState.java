package io.elastickv.embedded.internal.raft.core.model;

import org.jspecify.annotations.Nullable;

/**
 * A member's current term and the member's vote in that term. Both values must be durable before the member acts on
 * them (Ongaro, figure 3.1). The two values are stored in one record, so a crash cannot leave only one value on disk.
 * The term never decreases.
 *
 * @param term the latest term that this member has seen, or 0 if it has seen none
 * @param votedFor the name of the candidate that this member voted for in this term, or null
 */
public record HardState(long term, @Nullable String votedFor) {

    /** The state of a member that has never run. */
    public static final HardState INITIAL = new HardState(0, null);

    /** Rejects a negative term. */
    public HardState {
        if (term < 0) {
            throw new IllegalArgumentException("term " + term + " is negative");
        }
    }
}
