package io.elastickv.embedded;

/**
 * When load is a reason to split shards, to move them and their leaderships, and to relieve hot keys. Spread load costs
 * more in all, as fewer operations share each write to the log and each message, so it pays only where a node can do no
 * more.
 */
public enum LoadSpreading {
    /** A node is short of processors, disk or network bandwidth while another one has some to spare. The default. */
    WHEN_SATURATED,
    /**
     * Nodes carry unequal load, however much of their capacity is in use: to spread load before any is saturated, and
     * for demonstrations on one machine, where nodes share their processors.
     */
    WHEN_UNEVEN
}
