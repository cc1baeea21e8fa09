package io.elastickv.api;

/**
 * Counts a node's log, checkpoint and snapshot activity since the node started. A <em>checkpoint</em> is a replica's
 * state on disk, and a <em>snapshot</em> is a checkpoint that is sent to another node.
 *
 * <p>All values except {@code checkpointsRunning} only increase. The values are read one after another, so they may be
 * slightly inconsistent with each other. On a storage-less node, all values are zero.
 *
 * @param logSyncs the number of times that a file of the write-ahead log was synced to disk
 * @param logCommits the number of group commits to the log, each of which is one write and one sync
 * @param logRecords the number of log records in all group commits. Divide this number by {@code logCommits} to see how
 *     many records share one disk sync.
 * @param logBytes the number of bytes in those commits
 * @param checkpointsWritten the number of completed checkpoints
 * @param checkpointBytes the total size in bytes of the checkpoints that were written, including unchanged parts that
 *     were reused from earlier checkpoints
 * @param checkpointsFailed the number of checkpoints that could not be written; the log retains the entries that those
 *     checkpoints would have replaced
 * @param checkpointsRunning the number of checkpoints that are currently being written
 * @param snapshotsInstalled the number of snapshots that were fetched from other nodes and installed
 * @param snapshotBytesInstalled the total size of the installed snapshots
 * @param snapshotsServed the number of snapshots that other nodes started to fetch from this node
 * @param snapshotBytesServed the number of snapshot bytes that were sent to other nodes
 * @see ElastickvNode#metrics()
 */
public record NodeMetrics(
        long logSyncs,
        long logCommits,
        long logRecords,
        long logBytes,
        long checkpointsWritten,
        long checkpointBytes,
        long checkpointsFailed,
        int checkpointsRunning,
        long snapshotsInstalled,
        long snapshotBytesInstalled,
        long snapshotsServed,
        long snapshotBytesServed) {

    /** The metrics in which every value is zero. */
    public static final NodeMetrics NONE = new NodeMetrics(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
}
