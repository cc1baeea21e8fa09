package io.elastickv.embedded.internal.shared;

/**
 * Keeps the {@link CacheRule} in the cluster consistent with the setting of a cache that this process has opened.
 * Implementations are thread-safe, and only {@link #awaitRule} blocks or throws.
 */
public interface OpenCache {
    /** Returns the rule that applies to a write. */
    CacheRule rule();

    /** Returns false if the cache may yet turn out to keep all entries. Waits only shortly after the opening. */
    default boolean awaitRule() {
        return true;
    }

    /** Reports that the application stores a copy, which shows that the cache holds more than state. */
    default void copyWritten() {}

    /** Changes the rule to {@link CacheRule#REGION}. */
    default void alwaysGiveWay() {}

    /** Ends the background work. The stored rule stays. */
    default void close() {}
}
