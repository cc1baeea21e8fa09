package io.elastickv.api;

import java.time.Instant;

/**
 * Describes a backup file.
 *
 * @param clusterId the {@linkplain ClusterView#clusterId() ID} of the cluster that was backed up
 * @param takenAt the time of the backup, according to the clock of the node that wrote the file
 * @param shards the number of shards that the cluster had
 * @param entries the number of keys in the backup, without the store's own records for locks and transactions. When the
 *     backup is imported, {@link ImportResult#restored} and {@link ImportResult#expired} add up to this number. In a
 *     file from an earlier release, a key that changed during the export may be counted twice.
 * @param bytes the size of the file in bytes
 */
public record BackupInfo(String clusterId, Instant takenAt, int shards, long entries, long bytes) {}
