package io.elastickv.embedded;

/**
 * Specifies how durable a write must be before the write is acknowledged.
 *
 * @see Elastickv#durability
 */
public enum Durability {
    /**
     * A write is acknowledged when a majority of replicas has written it to the log and synced the log to disk. This is
     * the default.
     */
    FSYNC,
    /**
     * A write is acknowledged when a majority of replicas has written it to the log, without waiting for a sync to
     * disk. An acknowledged write may therefore be only in the operating system's page cache. The write survives even
     * if all node processes crash. The write can be lost if a majority of the machines fails at the same time.
     */
    MEMORY
}
