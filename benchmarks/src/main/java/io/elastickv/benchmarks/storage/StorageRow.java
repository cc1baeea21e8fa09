package io.elastickv.benchmarks.storage;

/** A row of the table that the {@code storage} command prints. */
public enum StorageRow {
    PUT("Put of an existing key", "µs per put"),
    INSERT("Put of a new key", "µs per put"),
    GET("Get", "µs per get"),
    RANGE("Range of 10 in a partition", "µs per range"),
    MAP_RANGE("Range of 10 across a typed map", "µs per range"),
    SCAN("Paging with `scan`", "µs per key"),
    MAP_SCAN("Iterating over a typed map", "µs per entry"),
    SIZE("`size` of the store", "µs per call"),
    MAP_SIZE("`size` of a typed map", "µs per call"),
    EXPIRY("Expiry", "µs per expired key"),
    CHECKPOINT("Checkpoint", "µs per entry"),
    SPLIT("Split", "µs per moved entry"),
    MERGE("Merge", "µs per moved entry"),
    BACKUP("Backup", "µs per entry"),
    RESTART("Restart", "µs per entry"),
    MEMORY("Memory", "bytes per entry"),
    CHECKPOINT_SIZE("Disk, one checkpoint", "bytes per entry"),
    DISK("Disk, whole data directory", "bytes per entry");

    final String title;
    final String unit;

    StorageRow(String title, String unit) {
        this.title = title;
        this.unit = unit;
    }
}
