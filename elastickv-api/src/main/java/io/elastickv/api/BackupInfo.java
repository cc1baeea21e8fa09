package io.elastickv.api;

import java.time.Instant;

/**
 * Describes a backup file.
 *
 * @param clusterId the {@linkplain ClusterView#clusterId() ID} of the cluster that was backed up
 * @param takenAt the time of the backup, according to the clock of the node that wrote the file
 * @param shards the number of shards that the cluster had
 * @param entries the number of entries in the file. Each key has one entry, except that a key that changed while its
 *     shard was being exported may have two identical entries.
 * @param bytes the size of the file in bytes
 */
public record BackupInfo(String clusterId, Instant takenAt, int shards, long entries, long bytes) {}
