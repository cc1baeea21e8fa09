package io.elastickv.embedded;

/**
 * Specifies where a node keeps its values in memory. With either engine, the log on disk makes the values durable.
 *
 * @see Elastickv#storage
 */
public enum StorageEngine {
    /**
     * Keeps values outside the Java heap, in Chronicle Map. This engine needs the JVM flags
     * {@code --add-opens=java.base/java.lang.reflect=ALL-UNNAMED} and
     * {@code --add-opens=java.base/java.lang=ALL-UNNAMED}, and is the default if they are present. If you choose this
     * engine explicitly and the flags are missing, the node fails to start with a message that names them.
     */
    OFF_HEAP,
    /**
     * Keeps values on the Java heap. This engine needs no JVM flags, but every entry adds work for the garbage
     * collector.
     */
    HEAP
}
