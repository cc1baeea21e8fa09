package io.elastickv.embedded.internal.raft.log;

/**
 * Cumulative counters of the write-ahead log since it was opened. The ratio {@code records / frames} is the average
 * number of records per write, and shows how effective group commit is.
 *
 * @param fsyncs the number of syncs, including those that prepare new segments
 * @param frames the number of group commits; each takes one write and, with {@link SyncMode#FSYNC}, one sync
 * @param batches the number of batches that became durable
 * @param records the number of records that became durable
 * @param bytes the total size of the written frames, including headers
 * @param recycledSegments the number of segments that reused the file of a freed segment
 */
public record NodeLogStats(long fsyncs, long frames, long batches, long records, long bytes, long recycledSegments) {}
