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
    /** Splits the shard, using the epoch and the child id that are recorded in the step. */
    SPLIT(5),
    /**
     * After a split, transfers the leadership of the shard that owns the requested slots to the intended leader. That
     * shard can be the child or the parent.
     */
    HAND_OVER(6),
    /** Determines which slots of the right shard form the next merge chunk. */
    MEASURE(7),
    /** Makes the right shard release the recorded merge chunk. From this step on, the merge cannot be rolled back. */
    GIVE(8),
    /** Makes the left shard absorb the merge chunk. */
    ABSORB(9),
    /** Makes the right shard delete its copy of the merge chunk. */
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
