package io.elastickv.embedded.internal.common;

/**
 * The numbers of all RPC methods that nodes call on each other. The numbers are part of the protocol between releases,
 * so a number must never be changed or reused. A node rejects a request with a number that it does not know.
 */
public final class RpcMethods {

    /** Asks a node for its identity and for the cluster that it belongs to. */
    public static final int HELLO = 1;

    /** Sends the status of the calling node. */
    public static final int NODE_STATUS = 2;

    /** Asks a group's leader for the progress of its replicas. */
    public static final int REPLICATION_STATUS = 3;

    /** Asks a group's leader to transfer the leadership. */
    public static final int TRANSFER_LEADERSHIP = 4;

    /** Asks a node to create a replica. */
    public static final int CREATE_REPLICA = 5;

    /** Asks a group's leader to change the group's replicas. */
    public static final int CHANGE_REPLICAS = 6;

    /** Asks a shard's leader to split the shard. */
    public static final int SPLIT = 7;

    /** Asks which slots a shard owns. */
    public static final int OWNERSHIP = 8;

    /** Asks the source shard of a merge how many slots can be moved to the target shard in one step. */
    public static final int MERGE_MEASURE = 9;

    /**
     * Asks the source shard of a merge to stop serving the slots that are moved next. The source shard sets the slots'
     * data aside for the target shard.
     */
    public static final int MERGE_GIVE = 10;

    /**
     * Asks the source shard of a merge to send data to the target shard. The data belongs to the slots that the source
     * shard has stopped serving.
     */
    public static final int MERGE_ABSORB = 11;

    /** Delivers a merge chunk to the target shard of a merge. */
    public static final int MERGE_TAKE_IN = 12;

    /** Asks the source shard of a merge to delete the data that has already been delivered to the target shard. */
    public static final int MERGE_DROP = 13;

    /** Asks a node to delete its replica of a shard that no longer exists. */
    public static final int REMOVE_REPLICA = 14;

    /** Asks a node for the index that its replica of a group has applied. */
    public static final int APPLIED_INDEX = 15;

    /** Sends a command to a shard's leader. */
    public static final int WRITE = 16;

    /** Sends a query to any replica of a shard. */
    public static final int READ = 17;

    /**
     * Cancels a shard's pending requests to split or to hand slots over to another shard. Each such request is valid
     * for only one epoch, which is the version number of the shard's slot assignment. For example, to cancel the
     * requests for epoch 7, this RPC makes the shard move on to a higher epoch without changing its slots. The shard
     * then rejects every request that still expects epoch 7.
     */
    public static final int FENCE_EPOCH = 18;

    /** Announces that the calling node is closing. */
    public static final int LEAVING = 19;

    /**
     * Asks a node which replicas it has, where the log of each replica ends, and which members the node is connected
     * to.
     */
    public static final int SURVIVING_REPLICAS = 20;

    /** Makes a replica continue as the only member of a group that has lost its majority. */
    public static final int CONTINUE_ALONE = 21;

    /** Asks a node to reserve memory for a new replica. */
    public static final int RESERVE_MEMORY = 22;

    /** Lists the accidentally founded clusters that have been abandoned. */
    public static final int ABANDONED_CLUSTERS = 23;

    /** Asks to join the cluster. */
    public static final int JOIN = 24;

    /** Asks for the changes of the catalog since a given revision. */
    public static final int CATALOG_CHANGES = 25;

    /** Sends an administrative request to the placement driver. */
    public static final int ADMIN = 26;

    /** Sends a node's load report to the placement driver. */
    public static final int LOAD_REPORT = 27;

    /** Sends a node's memory report to the placement driver. */
    public static final int MEMORY_REPORT = 28;

    /**
     * Asks the target shard of a merge whether the shard's nodes have enough memory for a large range of additional
     * slots.
     */
    public static final int MERGE_CHECK_MEMORY = 29;

    /** Asks a disposable node to record in its meeting place that an operator accepts a loss of data. */
    public static final int ACCEPT_LOSS = 30;

    /** Asks the leader to activate a cluster version without the usual delay. */
    public static final int NEED_VERSION = 31;

    /** Opens a checkpoint for a snapshot transfer. */
    public static final int SNAPSHOT_OPEN = 32;

    /** Reads one chunk of an open checkpoint. */
    public static final int SNAPSHOT_READ = 33;

    /** Ends a snapshot transfer and releases the checkpoint. */
    public static final int SNAPSHOT_CLOSE = 34;

    /** Tells a leader how far a snapshot transfer from another replica has got. */
    public static final int SNAPSHOT_PROGRESS = 35;

    /** Prepares a shard's leader for an export. */
    public static final int BACKUP_PREPARE = 40;

    /** Pauses a shard's writes and captures its state for an export. */
    public static final int BACKUP_FREEZE = 41;

    /** Resumes a shard's writes after the capture. */
    public static final int BACKUP_RELEASE = 42;

    /** Reads the next block of entries of an export. */
    public static final int BACKUP_FETCH = 43;

    /** Ends an export and releases its resources. */
    public static final int BACKUP_END = 44;

    /** Runs a named function on the leader of a key's shard. */
    public static final int CALL_FUNCTION = 48;

    /** Asks a node for its memory use and for the subscribers of its watches. */
    public static final int NODE_REPORT = 49;

    /** Counts or lists a node's subscriptions, or announces the setting for keyspace notifications. */
    public static final int SUBSCRIPTIONS = 50;

    /** Calls or checks a member of the list of members, possibly by way of the receiver. */
    public static final int MEMBER = 80;

    /** Asks a shard's leader why the shard's requests are slow. */
    public static final int WAIT_CAUSE = 81;

    /** Exchanges the policy for evicting Redis keys, and asks how long keys have been unused. */
    public static final int EVICTION = 56;

    /** Asks a node for the state of its replicas, and holds or resumes their commits for a cut of the shipped log. */
    public static final int LOG_SURVEY = 57;

    /** Reads entries in order to ship them. */
    public static final int LOG_READ = 58;

    /** Asks the shipping node to ship entries now. */
    public static final int LOG_OFFER = 59;

    /** Reports which entries have been shipped. */
    public static final int LOG_SHIPPED = 60;

    /** Asks the previous shipping node to store its last cuts. */
    public static final int LOG_HAND_OVER = 65;

    /** Renews or returns a node lease. */
    public static final int NODE_LEASE = 61;

    /** Makes a node check its copy of the map policies. */
    public static final int MAP_POLICIES = 62;

    /** Asks how often a node has read some keys of maps. */
    public static final int KEY_USES = 63;

    /** Asks how often and how long ago a node has read some keys of maps. */
    public static final int KEY_READS = 64;

    /** Names the dismissed instances, and asks a node which replicas it has for a recovery. */
    public static final int RECOVERY_SURVEY = 54;

    /** Asks a node how many more bytes caches may store. */
    public static final int CACHE_ROOM = 55;

    /** Searches the secondary indexes of a node's replicas. */
    public static final int INDEX_QUERY = 47;

    /** Asks a replica to grant, extend or take back a key lease. */
    public static final int KEY_LEASE = 52;

    /** Sends a status like {@link #NODE_STATUS}, but the sender does not need the receiver's status soon. */
    public static final int ROUTINE_STATUS = 70;

    /** Tells the holder of a key lease to drop some keys or the lease. */
    public static final int KEY_INVALIDATION = 53;

    /** Asks whether a node is writing a checkpoint. Releases up to 0.5.0 have no handler, and count as not writing. */
    public static final int CHECKPOINT_TURN = 71;

    /** Names the eviction policy that must be stored. Releases up to 0.5.0 have no handler. */
    public static final int LASTING_POLICY = 72;

    /** Asks a node why it is in no cluster. The answer is a text. Releases up to 0.5.0 have no handler. */
    public static final int WHY_OUTSIDE = 92;

    private RpcMethods() {}
}
