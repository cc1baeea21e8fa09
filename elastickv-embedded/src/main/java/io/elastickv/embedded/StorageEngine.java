package io.elastickv.embedded;

/**
 * Specifies where a node keeps its values. With every engine, the log on disk makes the values durable.
 *
 * @see Elastickv#storage
 */
public enum StorageEngine {
    /**
     * Keeps values outside the Java heap, in Chronicle Map. This engine needs {@code sun.misc.Unsafe}. If you choose
     * this engine and the JVM denies that access, the node fails to start.
     */
    OFF_HEAP,
    /** Keeps values on the Java heap, where every entry adds work for the garbage collector. */
    HEAP,

    /**
     * Keeps values on disk, in RocksDB, so that a node can hold more data than fits in its memory. This engine needs
     * the dependency {@code io.elastickv:elastickv-rocksdb}. Its caches and write buffers use a quarter of the
     * {@linkplain Elastickv#memoryLimit memory limit}.
     */
    DISK
}
