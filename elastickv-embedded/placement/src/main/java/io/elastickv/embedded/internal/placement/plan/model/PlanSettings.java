package io.elastickv.embedded.internal.placement.plan.model;

/**
 * The planner's settings. Times are in milliseconds. Loads are in CPU nanoseconds per second (see {@link Costs}),
 * unless the name of a setting indicates another unit.
 *
 * @param automation the kinds of operation that may start without an operator
 * @param replicationFactor the number of replicas that each shard should have, provided that there are enough nodes
 * @param graceMillis the time for which a node may be down before its replicas are replaced. The default of five
 *     minutes is longer than a restart and matches CockroachDB's {@code server.time_until_store_dead}.
 * @param costs the weights that convert a load into a cost
 * @param budgets the limits on concurrent operations
 * @param cooldowns the minimum times between operations on a shard
 * @param balance the thresholds for balancing the nodes
 * @param splitting the thresholds for splits and for hot-key relief
 * @param merging the thresholds for merges
 */
public record PlanSettings(
        AutomationSwitches automation,
        int replicationFactor,
        long graceMillis,
        Costs costs,
        Budgets budgets,
        Cooldowns cooldowns,
        Balance balance,
        Splitting splitting,
        Merging merging) {

    /** The default settings. */
    public static final PlanSettings DEFAULT = new PlanSettings(
            AutomationSwitches.ALL,
            3,
            300_000,
            new Costs(10_000, 1, 2, 5e5),
            new Budgets(64, 8, 2, 2, 4L << 30, 12),
            new Cooldowns(30_000, 2_000, 10_000),
            new Balance(1.25, 1.1, 0.05, 1.08, 1.04, 0.8, 0.6),
            new Splitting(0.25, 0.25, 200, 8L << 30, 0.8, 0.5),
            new Merging(600_000, 1, 1L << 30, 1));

    /**
     * The weights that convert a load into CPU nanoseconds per second, so that reads, writes and bytes can be added up.
     *
     * @param nanosPerOp the leader's cost per operation
     * @param nanosPerByte the leader's cost per byte
     * @param applyFactor the factor that converts the time to apply a write into the write's total cost on a replica,
     *     which includes the work on the log
     * @param minNodeNanos the threshold for an idle cluster, in CPU nanoseconds per second. If the mean load per node
     *     is lower, the planner balances the numbers of leaders and replicas instead of the load.
     */
    public record Costs(double nanosPerOp, double nanosPerByte, double applyFactor, double minNodeNanos) {

        /** Returns the additional cost of leading a shard with this load. */
        public double lead(ShardLoad load) {
            return load.opsPerSecond() * nanosPerOp + load.bytesPerSecond() * nanosPerByte;
        }

        /**
         * Returns the CPU nanoseconds per second that a shard with this load costs on each of its replicas, including
         * the leader's replica.
         */
        public double replica(ShardLoad load) {
            return load.applyNanosPerSecond() * applyFactor;
        }
    }

    /**
     * The limits on concurrent operations. A <em>move</em> is any operation that sends a snapshot to a new replica.
     *
     * @param operations the maximum number of operations of all kinds
     * @param moves the maximum number of moves
     * @param movesInPerNode the maximum number of moves to one node
     * @param movesOutPerNode the maximum number of concurrent replica moves for which one node, as the leader of the
     *     shards, sends the data
     * @param bytesInFlight the maximum total size of all moves; a single move may exceed this limit
     * @param transfersPerNodeAndMinute the limit on leadership transfers per minute, for each active node. Once the
     *     limit is reached, transfers for balancing must wait. The limit keeps leaders from moving constantly when the
     *     load changes faster than the planner can follow.
     */
    public record Budgets(
            int operations,
            int moves,
            int movesInPerNode,
            int movesOutPerNode,
            long bytesInFlight,
            int transfersPerNodeAndMinute) {}

    /**
     * The times for which a shard is left alone after an operation.
     *
     * @param moveMillis how long balancing must leave a shard alone after the shard's leadership was transferred or one
     *     of its replicas was moved
     * @param smallMoveMillis how long a small shard must be left alone after a move, before the shard may move again to
     *     spread load. Larger shards wait for {@code moveMillis}.
     * @param failureMillis the time from a failed operation to the next attempt
     */
    public record Cooldowns(long moveMillis, long smallMoveMillis, long failureMillis) {}

    /**
     * The thresholds that determine when nodes are out of balance and when spreading their load is worthwhile.
     *
     * <p>The thresholds {@code scarce} and {@code room} are fractions of a node's capacity. A node whose utilization is
     * at least {@code scarce} is short of capacity. A node whose utilization is at most {@code room} can take more
     * load. All other thresholds are multiples of the mean load per node.
     *
     * @param start the factor at which balancing starts. Balancing takes load from nodes above {@code mean * start},
     *     and gives load to nodes below {@code mean / start}.
     * @param stop the multiple of the mean load at which balancing of a node stops; the gap between this value and
     *     {@code start} provides hysteresis
     * @param gain the minimum improvement that an operation between two nodes must bring. The improvement is the drop
     *     in the maximum of the two nodes' loads.
     * @param leaderStart the multiple of the mean at which the planner starts to balance the work that nodes do as
     *     shard leaders. For example, with 1.08, balancing starts when a node is 8 % above the mean. The value is lower
     *     than {@code start}, the threshold for a node's total load, because a leadership transfer moves no data and so
     *     pays off at a smaller imbalance.
     * @param leaderStop the equivalent of {@code stop} for the load that results from leading shards
     * @param scarce the utilization threshold at which a node starts to count as short of capacity. At this
     *     utilization, a request waits in the queue several times as long as it takes to process. The wait grows
     *     quickly with more load.
     * @param room the highest utilization at which a node may take load from an overloaded node. The value is well
     *     below the overload threshold {@code scarce} (by default 0.6 versus 0.8), so that nodes on the same machine do
     *     not pass load to each other. Such nodes measure almost the same utilization. Without the gap, a node at 0.81
     *     could pass load to its neighbor at 0.79, which would not help.
     */
    public record Balance(
            double start, double stop, double gain, double leaderStart, double leaderStop, double scarce, double room) {

        /**
         * Returns a copy of these thresholds that makes the planner ignore how busy the nodes are. With the copy, every
         * node may give up load and every node may take load, so uneven load is always spread.
         */
        public Balance whateverIsInUse() {
            return new Balance(start, stop, gain, leaderStart, leaderStop, 0, 1);
        }
    }

    /**
     * The thresholds for splits and for hot-key relief, which spreads a key's reads over the replicas and limits its
     * writes.
     *
     * @param minShare the minimum load of a shard that may be split, as a fraction of the mean load of a node
     * @param imbalance the maximum imbalance of a split, which is the difference between the loads of the two parts
     *     divided by their sum
     * @param minOpsPerSecond the rate below which a shard is never split because of its load
     * @param maxBytes the size above which a shard is split
     * @param relieveShare the minimum share of a shard's load that one key must cause to be treated as a hot key. The
     *     shard is then not split. Instead, the key's reads are spread over the replicas and its writes are
     *     rate-limited.
     * @param endShare the share below which the relief ends
     */
    public record Splitting(
            double minShare,
            double imbalance,
            double minOpsPerSecond,
            long maxBytes,
            double relieveShare,
            double endShare) {}

    /**
     * The thresholds for merges.
     *
     * @param coldMillis how long two shards must have been almost idle before they are merged. The same time must also
     *     have passed since a shard's last split.
     * @param coldOpsPerSecond the rate below which a shard is cold
     * @param maxBytes the maximum size of the merged shard
     * @param minShards the minimum number of shards, which is the number with which the cluster was formed
     */
    public record Merging(long coldMillis, double coldOpsPerSecond, long maxBytes, int minShards) {}

    /** Rejects settings that are invalid or that would make the planner undo its own operations repeatedly. */
    public PlanSettings {
        if (replicationFactor < 1) {
            throw new IllegalArgumentException("replicationFactor = " + replicationFactor + ": must be at least 1");
        }
        if (balance.stop <= 1 || balance.start <= balance.stop) {
            throw new IllegalArgumentException(
                    "balance: start = " + balance.start + ", stop = " + balance.stop + ": must be 1 < stop < start");
        }
        if (balance.leaderStop < 1 || balance.leaderStart <= balance.leaderStop) {
            throw new IllegalArgumentException("balance: leaderStart = " + balance.leaderStart + ", leaderStop = "
                    + balance.leaderStop + ": must be 1 <= leaderStop < leaderStart");
        }
        if (balance.gain <= 0) {
            throw new IllegalArgumentException("balance: gain = " + balance.gain + ": must be above 0");
        }
        if (splitting.endShare >= splitting.relieveShare) {
            throw new IllegalArgumentException("splitting: endShare = " + splitting.endShare + ", relieveShare = "
                    + splitting.relieveShare + ": must be endShare < relieveShare");
        }
        if (merging.maxBytes > splitting.maxBytes / 2) {
            throw new IllegalArgumentException("merging.maxBytes = " + merging.maxBytes + ", splitting.maxBytes = "
                    + splitting.maxBytes + ": the first value must be at most half of the second");
        }
        if (merging.coldOpsPerSecond > splitting.minOpsPerSecond / 2) {
            throw new IllegalArgumentException(
                    "merging.coldOpsPerSecond = " + merging.coldOpsPerSecond + ", splitting.minOpsPerSecond = "
                            + splitting.minOpsPerSecond + ": the first value must be at most half of the second");
        }
    }

    /** Returns a copy with the given automation level. */
    public PlanSettings with(AutomationSwitches other) {
        return new PlanSettings(
                other, replicationFactor, graceMillis, costs, budgets, cooldowns, balance, splitting, merging);
    }

    /** Returns a copy with the given grace period, in milliseconds. */
    public PlanSettings withGraceMillis(long other) {
        return new PlanSettings(
                automation, replicationFactor, other, costs, budgets, cooldowns, balance, splitting, merging);
    }

    /** Returns a copy with the given replication factor. */
    public PlanSettings withReplicationFactor(int other) {
        return new PlanSettings(automation, other, graceMillis, costs, budgets, cooldowns, balance, splitting, merging);
    }

    /** Returns a copy with the given budgets. */
    public PlanSettings with(Budgets other) {
        return new PlanSettings(
                automation, replicationFactor, graceMillis, costs, other, cooldowns, balance, splitting, merging);
    }

    /** Returns a copy with the given balancing thresholds. */
    public PlanSettings with(Balance other) {
        return new PlanSettings(
                automation, replicationFactor, graceMillis, costs, budgets, cooldowns, other, splitting, merging);
    }

    /** Returns a copy with the given merge thresholds. */
    public PlanSettings with(Merging other) {
        return new PlanSettings(
                automation, replicationFactor, graceMillis, costs, budgets, cooldowns, balance, splitting, other);
    }
}
