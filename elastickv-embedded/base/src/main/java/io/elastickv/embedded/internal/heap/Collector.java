package io.elastickv.embedded.internal.heap;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The garbage collector, as the budget sees it. */
interface Collector {
    /** Reports no collection, and starts none. */
    Collector UNOBSERVED = new Collector() {
        @Override
        public @Nullable Reading read() {
            return null;
        }

        @Override
        public CompletableFuture<?> collect() {
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public CompletableFuture<Boolean> clearSoftReferences() {
            return CompletableFuture.completedFuture(false);
        }
    };

    /**
     * The state of the heap after a collection.
     *
     * @param complete whether the collection covered the whole heap. Otherwise, {@code usedBytes} includes an unknown
     *     amount of garbage.
     */
    record Reading(long usedBytes, boolean complete) {}

    /** Returns the state after the latest collection, or null if no collection has ended since the previous call. */
    @Nullable
    Reading read();

    /** Returns whether the application runs during complete collections. */
    default boolean isConcurrent() {
        return false;
    }

    /** Asks for a complete collection, which the JVM may ignore. Does not block. The future never fails. */
    CompletableFuture<?> collect();

    /**
     * Like {@link #collect}, but also frees the objects that only soft references reach. The result is false if the
     * collection could not run.
     */
    CompletableFuture<Boolean> clearSoftReferences();
}
