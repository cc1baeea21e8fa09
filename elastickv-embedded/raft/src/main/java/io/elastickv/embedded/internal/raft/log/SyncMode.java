package io.elastickv.embedded.internal.raft.log;

/** The condition under which a batch counts as durable. */
public enum SyncMode {
    /** The batch has been written and synced to disk, so it survives a power failure. */
    FSYNC,
    /** The batch has been passed to the operating system, so it survives a process crash but not a power failure. */
    MEMORY
}
