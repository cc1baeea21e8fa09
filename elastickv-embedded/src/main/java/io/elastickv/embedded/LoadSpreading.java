package io.elastickv.embedded;

/**
 * Specifies when the cluster redistributes load by splitting shards, moving replicas and leaders, and relieving hot
 * keys.
 *
 * <p>Spreading load over more shards and nodes increases the total work, because fewer operations are batched into each
 * log write and each message. Spreading therefore pays off only when a node has reached its capacity.
 *
 * @see Elastickv#spreadLoad
 */
public enum LoadSpreading {
    /**
     * Spreads load when one node is short of CPU, disk or network bandwidth and another node has spare capacity. This
     * is the default.
     */
    WHEN_SATURATED,
    /**
     * Spreads load whenever the nodes are loaded unevenly, regardless of how much of their capacity is in use. Use this
     * value to spread load before any node is saturated, or for a demonstration in which the nodes share the processors
     * of one machine.
     */
    WHEN_UNEVEN
}
