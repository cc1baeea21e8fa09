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
     * After a split has separated the requested slots into a shard of their own, transfers that shard's leadership to
     * the operation's target node. If the requested slots were at the start of the original shard's range, the shard to
     * transfer is the original one, which has kept only those slots. Otherwise, it is a newly created shard.
     */
    HAND_OVER(6),
    /**
     * In a merge, determines the next chunk, which is the range of slots that moves next from the right shard (with the
     * higher slots) to the left shard.
     */
    MEASURE(7),
    /**
     * In a merge, makes the shard with the higher slots stop serving the slot range that {@link #MEASURE} chose. Once
     * this step has taken effect, the move of that range cannot be rolled back.
     */
    GIVE(8),
    /**
     * In a merge, makes the shard with the lower slots take over the slot range that its neighbor stopped serving in
     * {@link #GIVE}, together with the range's data.
     */
    ABSORB(9),
    /** In a merge, makes the shard that gave slots away delete its copy of their data. */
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
