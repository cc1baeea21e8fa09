package io.elastickv.embedded.internal.placement.catalog;

/**
 * The next step of a placement operation. The step is stored in the catalog, so that any placement driver can continue
 * the operation.
 */
public enum Phase {
    /** Creates a replica, lets the replica catch up as a learner, and promotes it to a voter. */
    ADD(1),
    /** Removes a replica. If the replica is the leader, its leadership is transferred first. */
    REMOVE(2),
    /** Rolls the operation back by removing the replica that {@link #ADD} may have created. */
    TAKE_BACK(3),
    /** Transfers the leadership. */
    TRANSFER(4),
    /**
     * Splits the shard. The step records the id of the new shard and the resulting epoch (the version of the slot
     * ownership).
     */
    SPLIT(5),
    /**
     * After a split, transfers the leadership of the shard that owns the slots to be split off to the intended leader.
     * That shard can be the new shard or the original shard.
     */
    HAND_OVER(6),
    /**
     * In a merge, determines the next chunk, which is the range of slots that moves next from the right shard (with the
     * higher slots) to the left shard.
     */
    MEASURE(7),
    /**
     * In a merge, makes the right shard stop serving the chunk of slots that is recorded in the step. Once this step
     * has taken effect, the move of the chunk cannot be rolled back.
     */
    GIVE(8),
    /**
     * In a merge, makes the left shard take over the chunk of slots that the right shard has stopped serving, together
     * with its data.
     */
    ABSORB(9),
    /** In a merge, makes the right shard delete its copy of the data that has moved to the left shard. */
    DROP(10),
    /** Deletes the replicas of a shard that has no slots left. */
    DELETE(11),
    /** Changes only the catalog. */
    RECORD(12);

    private final int code;

    Phase(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static Phase ofCode(int code) {
        for (Phase phase : values()) {
            if (phase.code == code) {
                return phase;
            }
        }
        throw new IllegalArgumentException("unknown operation step code " + code);
    }
}
