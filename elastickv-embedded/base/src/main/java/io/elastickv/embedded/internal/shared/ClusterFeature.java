package io.elastickv.embedded.internal.shared;

/**
 * The features that a node may use only when all nodes understand them, each with the cluster version that introduced
 * the feature. Code that sends a new command, query or format adds a constant here, and asks for that constant instead
 * of comparing version numbers. The version of a released feature must never change.
 */
public enum ClusterFeature {
    /** The commands and queries on one slot that maps, watches, locks and transactions send. */
    SERVICE_COMMANDS(2),

    /** Locks, semaphores and their fencing tokens. */
    LOCKS(2),

    /** Transactions that lock keys and span slots. */
    TRANSACTIONS(2),

    /** Increments that are part of a batch, or that set the expiry of a new key. */
    INCREMENT_OR_CREATE(2),

    /** Exports in which the shards select the keys by prefix. */
    EXPORT_BY_PREFIX(2),

    /** Merges of shards, in which a slot may take several log entries. */
    MERGES(2),

    /** Log entries that limit and expire client sessions. */
    SESSION_LIMITS(2),

    /** The log entry that records a loss of acknowledged writes. */
    LOSS_MARKERS(2),

    /** Idle Raft groups that send no heartbeats. */
    QUIESCENCE(2),

    /** The {@linkplain HiddenKeys hidden key spaces}. */
    HIDDEN_KEYS(3),

    /** Sets, sorted sets and the Redis collection types. */
    COLLECTIONS(3),

    /** Queries and deletions of key ranges within a slot. */
    RANGES(3),

    /** Work queues. */
    QUEUES(3),

    /** Topics, Redis channels and keyspace notifications. */
    MESSAGES(3),

    /** Queries that wait for a key to change. */
    KEY_WAITS(3),

    /** The lists of named objects and locks, and the forced release of a lock. */
    INVENTORY(3),

    /** Sessions that renew many locks together. */
    LOCK_SESSIONS(3),

    /** Keys that are removed when their session ends. */
    EPHEMERAL_KEYS(3),

    /** Locks whose holder publishes a value that other nodes can observe. */
    ELECTIONS(3),

    /** Registered transaction functions that run on the leader. */
    TRANSACTION_FUNCTIONS(3),

    /** Function calls with an ID, which makes a repetition safe. */
    CALL_IDS(3),

    /** Queries that read and validate all of a transaction's keys in a shard. */
    SHARD_READS(3),

    /** Commits with one command per shard, and the heartbeats of their coordinators. */
    SHARD_COMMITS(3),

    /** Conflicting requests that wait at the leader instead of being retried. */
    WAIT_QUEUES(3),

    /** Transactions that shorten their writes before sending them, and combined increments. */
    COMPACT_WRITES(3),

    /** Watches that are registered for a block of slots, and that can deliver previous values. */
    BLOCK_WATCHES(3),

    /** Log entries that limit the memory of the change history. */
    HISTORY_LIMITS(3),

    /** Merges that copy the slots before the ownership changes. */
    BACKGROUND_COPIES(3),

    /** Removals of a replica that state how many voters must remain. */
    GUARDED_REMOVALS(3),

    /** The eviction of keys from full nodes. */
    EVICTION(4),

    /** One command that deletes many entries of a bounded map. */
    BULK_DELETES(4),

    /** Deduplication, size limits, rejection reasons and access by message ID in queues. */
    EXTENDED_QUEUES(4),

    /** Conditional score updates, descending score ranges, and pops that the leader checks. */
    EXTENDED_SETS(4),

    /** The Redis HyperLogLog commands. */
    HYPERLOGLOG(4),

    /** Counts that the leader returns together with the reply to a Redis command. */
    REPLY_COUNTS(4),

    /** Replicas on disposable nodes that stay learners until their votes are needed. */
    STANDBY_LEARNERS(5),

    /** The log in the meeting place, which replaces the scheduled and final backups. */
    SHIPPED_LOG(5),

    /** The second format of the disk storage, which older releases could not open after a downgrade. */
    SECOND_DISK_FORMAT(5),

    /** Read leases on every replica. Two nodes that support the version use them even before its activation. */
    READ_LEASES(5),

    /** Nodes that evict JCache entries when memory is short. */
    EVICTED_JCACHE(5),

    /** All nodes mark their cache entries and spare state. Older nodes can read the marks, but ignore them. */
    MARKED_CACHE_ENTRIES(6),

    /** A follower commits the writes of its own node before the leader does. */
    FOLLOWER_COMMITS(5),

    /** The stored policies of maps, which older nodes would ignore. */
    MAP_POLICIES(5),

    /** Key leases on nodes without a replica, and read leases on learners. */
    KEY_LEASES(6),

    /** Every node answers queries of secondary indexes. Before that, a caller scans the shards of older nodes. */
    INDEXES(6),

    /** The second format of the shipped log's head, which keeps earlier bases and the periods that they cover. */
    LOG_HISTORY(6),

    /** Slow nodes give up their leaderships, which an older planner would give back. */
    SLOW_NODES(6),

    /** Leaders tell other nodes why their requests are slow. */
    WAIT_CAUSES(6),

    /** Idle nodes ping only their neighbors, and send an unchanged status in turns. */
    RESTING_LINKS(6),

    /** The agreed list of members, and calls to members. */
    MEMBERS(6),

    /** Messages of queues that carry the headers of a trace. */
    TRACED_MESSAGES(6),

    /** Snapshots that a follower sends instead of the leader, or that consist of a database's files. */
    DIRECT_SNAPSHOTS(6),

    /** Configurations that wait for the meeting place, and the rebuilding of single groups. */
    GROUP_RECOVERY(6);

    private final int version;

    ClusterFeature(int version) {
        this.version = version;
    }

    /** Returns the cluster version that introduced this feature. */
    public int version() {
        return version;
    }

    /** Returns whether the given cluster version includes this feature. */
    public boolean isIn(int clusterVersion) {
        return clusterVersion >= version;
    }
}
