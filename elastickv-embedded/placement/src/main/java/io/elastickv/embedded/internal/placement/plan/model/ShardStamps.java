package io.elastickv.embedded.internal.placement.plan.model;

/**
 * The times at which each kind of placement operation last finished on a shard. Each time is in milliseconds on the
 * planner's clock, or is {@link #NEVER}. The planner uses the times to pause between operations on the shard. The times
 * are stored in the cluster's metadata, so the pauses remain in force when the planner moves to another node.
 *
 * @param transferredMillis the time of the last leadership transfer
 * @param movedMillis the time of the last change to the shard's replicas
 * @param splitMillis the time at which the shard was last split or was created by a split
 * @param mergedMillis the time of the last merge into the shard
 * @param failedMillis the time at which an operation was last aborted
 */
public record ShardStamps(
        long transferredMillis, long movedMillis, long splitMillis, long mergedMillis, long failedMillis) {

    /**
     * The timestamp of an event that never happened. The value lies so far in the past that every waiting period after
     * the event is over. The value is not {@link Long#MIN_VALUE}, because {@code now - NEVER} must not overflow.
     */
    public static final long NEVER = Long.MIN_VALUE / 4;

    /** The timestamps of a shard on which no operation has run. */
    public static final ShardStamps NONE = new ShardStamps(NEVER, NEVER, NEVER, NEVER, NEVER);

    /**
     * Returns whether at least {@code millis} have passed since the timestamp. Also returns true if the timestamp is at
     * least {@code millis} in the future, because such a timestamp comes from a wrong clock.
     */
    public static boolean hasPassed(long stampMillis, long nowMillis, long millis) {
        return Math.abs(nowMillis - stampMillis) >= millis;
    }

    /** Returns a copy that records a leadership transfer at {@code millis}. */
    public ShardStamps transferred(long millis) {
        return new ShardStamps(millis, movedMillis, splitMillis, mergedMillis, failedMillis);
    }

    /** Returns a copy that records a replica change at {@code millis}. */
    public ShardStamps moved(long millis) {
        return new ShardStamps(transferredMillis, millis, splitMillis, mergedMillis, failedMillis);
    }

    /** Returns a copy that records a split at {@code millis}. */
    public ShardStamps split(long millis) {
        return new ShardStamps(transferredMillis, movedMillis, millis, mergedMillis, failedMillis);
    }

    /** Returns a copy that records a merge at {@code millis}. */
    public ShardStamps merged(long millis) {
        return new ShardStamps(transferredMillis, movedMillis, splitMillis, millis, failedMillis);
    }

    /** Returns a copy that records an aborted operation at {@code millis}. */
    public ShardStamps failed(long millis) {
        return new ShardStamps(transferredMillis, movedMillis, splitMillis, mergedMillis, millis);
    }
}
