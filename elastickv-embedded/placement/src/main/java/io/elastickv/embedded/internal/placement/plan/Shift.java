package io.elastickv.embedded.internal.placement.plan;

/**
 * A proposal to shift all or part of a shard's load from one node to another. If the node {@code to} already has a
 * replica of the shard, only the leadership is transferred. If not, the replica on {@code from} moves to {@code to}. A
 * replica that is the leader takes the leadership with it.
 *
 * @param shard the shard's index
 * @param from the node that gives up load
 * @param to the node that takes the load
 * @param part the fraction of the shard's load that is shifted; a value below 1 requires a split
 */
record Shift(int shard, int from, int to, double part) {

    /**
     * The effort of a leadership transfer. This effort is the unit in which the efforts of replica moves and splits are
     * expressed.
     */
    private static final double TRANSFER_EFFORT = 1;

    /** The effort of moving an empty replica, which takes a snapshot and three changes of the group's members. */
    private static final double MOVE_EFFORT = 3;

    /** Moving this many bytes counts as much as one leadership transfer. */
    private static final double BYTES_PER_EFFORT = 16 << 20;

    /**
     * The effort of a split, where a leadership transfer counts as 1. The split itself is quick but has a lasting cost:
     * with one more shard, the nodes process requests in smaller, less efficient batches.
     */
    private static final double SPLIT_EFFORT = 6;

    boolean copiesData(ShardTable shards) {
        return !shards.isOn(shard, to);
    }

    /** Returns the load that is shifted. */
    double load(ShardTable shards) {
        return part * (copiesData(shards) ? shards.costOn(shard, from) : shards.leadCost[shard]);
    }

    /**
     * Returns the benefit of this shift divided by its effort. The benefit measures how much more even the nodes' loads
     * become, as the reduction in the sum of their squares.
     */
    double worth(NodeTable nodes, ShardTable shards) {
        double effort = copiesData(shards)
                ? MOVE_EFFORT + part * shards.state(shard).sizeBytes() / BYTES_PER_EFFORT
                : TRANSFER_EFFORT;
        double load = load(shards);
        return load * (nodes.load[from] - nodes.load[to] - load) / (effort + (part < 1 ? SPLIT_EFFORT : 0));
    }

    /** Updates the nodes' expected loads as if the shift had happened. */
    void expect(NodeTable nodes, ShardTable shards) {
        double steadiness = shards.steadiness[shard];
        if (shards.leader[shard] == from) {
            nodes.lead(from, -part * shards.leadCost[shard], steadiness);
            nodes.lead(to, part * shards.leadCost[shard], steadiness);
        }
        if (copiesData(shards)) {
            nodes.carry(from, -part * shards.replicaCost[shard], steadiness);
            nodes.carry(to, part * shards.replicaCost[shard], steadiness);
        }
    }
}
