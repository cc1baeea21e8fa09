package io.elastickv.embedded.internal.placement.plan.model;

import java.util.Arrays;

/**
 * The planner's rules. Each planned operation names the rule that proposed it. The package documentation gives the
 * order in which the rules are applied.
 */
public enum Rule {
    /**
     * Empties disposable nodes that are stopping or lost, and gives a new disposable node its replicas. The operations
     * of this rule start at every level of {@link AutomationSwitches}, because such nodes do not wait for an operator.
     */
    HAND_OVER(true),
    /** Keeps each shard at the replication factor and replaces replicas on lost nodes. */
    REPLICATION(true),
    /** Spreads the voters of each shard over the zones and machines. */
    ZONES(true),
    /** Moves first the leaderships and then the replicas off a draining node. */
    DRAIN(true),
    /**
     * Starts and ends the special handling of a hot key, which is a single key with a high load. The key's reads are
     * spread over the replicas, and its writes are rate-limited. A split would not help, because a split cannot divide
     * the load of one key.
     */
    HOT_KEY(false),
    /** Explains a hot spot that only the application can dissolve. This rule plans no operation. */
    HOT_SPOT(false),
    /** Splits a shard that is too hot or too large. */
    SPLIT(false),
    /**
     * Merges two adjacent shards in either of two cases. In the first case, both shards have been almost idle for a
     * long time. In the second case, the shards have the same replica nodes and the same leader, so keeping them
     * separate spreads no load.
     */
    MERGE(false),
    /**
     * Transfers each shard's leadership back to its preferred node, and evens out the work that the nodes do as
     * leaders. If transfers alone cannot even out this work, the rule splits a shard.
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

    /** Returns whether {@link AutomationSwitches#REPAIRS} allows the operations of this rule. */
    public boolean isRepair() {
        return repair;
    }

    /** Returns whether {@code initiator} names a rule, which means that the planner proposed the operation. */
    public static boolean isRule(String initiator) {
        return Arrays.stream(values()).anyMatch(rule -> rule.name().equals(initiator));
    }

    /** Returns whether {@code initiator} names a rule that only improves the placement, and can therefore wait. */
    public static boolean isOptional(String initiator) {
        return Arrays.stream(values())
                .anyMatch(rule -> (!rule.repair || rule == ZONES) && rule.name().equals(initiator));
    }

    /**
     * Returns whether {@code initiator} names a rule that spreads load. The argument is the name that the cluster's
     * metadata records as the initiator of an operation.
     */
    public static boolean spreadsLoad(String initiator) {
        return SPLIT.name().equals(initiator) || LOAD_BALANCE.name().equals(initiator);
    }
}
