package io.elastickv.api;

/** Specifies how {@link Backups#importFrom} treats keys that already exist in the cluster. */
public enum ImportMode {
    /** Rejects the import if the cluster contains any key. */
    INTO_EMPTY,
    /** Overwrites the keys that are in the backup and leaves all other keys unchanged. */
    OVER_EXISTING
}
