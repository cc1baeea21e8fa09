package io.elastickv.jgroupsraft.internal.protocol;

/** The two implementations on which each scenario of a finding runs. */
enum Variant {
    /** The unmodified RAFT, ELECTION and FileBasedLog of jgroups-raft. */
    STOCK,
    /** SafeRaft, SafeElection and SyncedLog. */
    SAFE
}
