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
     * The last step of a split: transfers the leadership of the shard that now owns exactly the requested slots to the
     * operation's target node.
     *
     * <p>A split is asked to separate a range of slots from a shard. That range usually becomes the new shard, but not
     * if it includes the shard's lowest slot, because the lowest slots always stay in the original shard. For example,
     * to separate slots 0-9 from a shard with slots 0-99, the split moves slots 10-99 to the new shard.
     */
    HAND_OVER(6),
    /**
     * In a merge of two adjacent shards, chooses the range of slots that moves next. A merge moves one such range at a
     * time, from the shard with the higher slots to the shard with the lower slots.
     */
    MEASURE(7),
    /**
     * In a merge of two adjacent shards, makes the shard with the higher slots stop serving a range of slots. The range
     * was chosen in the step {@link #MEASURE}. Once the shard has stopped serving the range, the move of the range
     * cannot be rolled back.
     */
    GIVE(8),
    /**
     * In a merge of two adjacent shards, makes the shard with the lower slots take over a range of slots and its data.
     * The other shard has stopped serving this range in the step {@link #GIVE}.
     */
    ABSORB(9),
    /** In a merge, deletes the data of the slots that have just moved from the shard that used to own them. */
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
