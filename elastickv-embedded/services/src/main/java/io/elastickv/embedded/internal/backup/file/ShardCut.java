package io.elastickv.embedded.internal.backup.file;

/**
 * The log position at which one shard's snapshot was taken for a backup, and the amount of the shard's data in the
 * backup.
 *
 * @param shard the shard's ID
 * @param term the term of the leader that took the snapshot
 * @param index the index of the last log entry that the backup includes
 * @param logTimeMillis the largest timestamp in the shard's log up to {@code index}. The backup leaves out the keys
 *     that had expired by this time
 * @param blocks the number of blocks of entries
 * @param entries the number of entries
 */
public record ShardCut(int shard, long term, long index, long logTimeMillis, long blocks, long entries) {}
