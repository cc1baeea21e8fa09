package io.elastickv.api;

/**
 * The result of {@link Backups#importFrom}.
 *
 * @param backup a description of the imported backup
 * @param restored the number of keys that were written
 * @param expired the number of keys that were not restored because they have expired since the backup. If the mode was
 *     {@link ImportMode#OVER_EXISTING} and the cluster contained such a key, the import deleted the key.
 */
public record ImportResult(BackupInfo backup, long restored, long expired) {}
