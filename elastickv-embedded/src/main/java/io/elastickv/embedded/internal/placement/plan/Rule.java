package io.elastickv.embedded.internal.placement.plan;

/**
 * The planner's rules. Each planned operation names the rule that proposed it. The package documentation gives the
 * order in which the rules are applied.
 */
public enum Rule {
    /** Keeps each shard at the replication factor and replaces replicas on lost nodes. */
    REPLICATION(true),
    /** Spreads the replicas of each shard over the zones. */
    ZONES(true),
    /** Moves first the leaderships and then the replicas off a draining node. */
    DRAIN(true),
    /**
     * Starts and ends relief for a hot key, which is a single key with a high load. Splitting the shard cannot divide
     * such a load. Relief spreads the key's reads over the replicas and limits its writes.
     */
    HOT_KEY(false),
    /** Splits a shard that is too hot or too large. */
    SPLIT(false),
    /**
     * Merges adjacent shards that have been almost idle for a long time, or that run on the same nodes with the same
     * leader and so gain nothing from being separate.
     */
    MERGE(false),
    /**
     * Returns leaderships to their preferred nodes, and evens out how much each node leads, if necessary by a split.
     */
    LEADER_BALANCE(false),
    /** Transfers leaderships and moves replicas from overloaded nodes to nodes with spare capacity. */
    LOAD_BALANCE(false),
    /** Balances the number of replicas per node, as far as that is possible without unbalancing the load. */
    COUNT_BALANCE(false);

    private final boolean repair;

    Rule(boolean repair) {
        this.repair = repair;
    }

    /** Returns whether {@link Automation#REPAIRS} allows the operations of this rule. */
    public boolean isRepair() {
        return repair;
    }

    /** Returns whether the initiator of an operation, as the catalog records it, is a rule that spreads load. */
    public static boolean spreadsLoad(String initiator) {
        return SPLIT.name().equals(initiator) || LOAD_BALANCE.name().equals(initiator);
    }
}
