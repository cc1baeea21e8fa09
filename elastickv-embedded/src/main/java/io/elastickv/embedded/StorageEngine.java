package io.elastickv.embedded;

/**
 * Specifies where a node keeps its values. With every engine, the log on disk makes the values durable.
 *
 * @see Elastickv#storage
 */
public enum StorageEngine {
    /**
     * Keeps values outside the Java heap, in Chronicle Map. This engine needs the JVM flags
     * {@code --add-opens=java.base/java.lang.reflect=ALL-UNNAMED} and
     * {@code --add-opens=java.base/java.lang=ALL-UNNAMED}. If both flags are present, this engine is the default. If
     * you choose this engine without the flags, the node fails to start, and the error message names the flags.
     */
    OFF_HEAP,
    /**
     * Keeps values on the Java heap. This engine needs no JVM flags, but every entry adds work for the garbage
     * collector.
     */
    HEAP,

    /**
     * Keeps values on disk, in RocksDB, so that a node can hold more data than fits in its memory. This engine needs
     * the dependency {@code io.elastickv:elastickv-rocksdb}, and no JVM flags. Its caches and write buffers use a
     * quarter of the {@linkplain Elastickv#memoryLimit memory limit}.
     */
    DISK
}
