package io.elastickv.api;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Functions that run on the node that leads their key. What a function returns is replicated, not its code, so it need
 * not be deterministic. Calls on one key share their rounds instead of competing. Thread-safe.
 */
public interface Functions {
    /** Must be quick and without side effects: it runs again if another kind of write comes between. */
    @FunctionalInterface
    interface KeyFunction {
        /** Returns the answer for the caller. If it throws, it has changed nothing. */
        Bytes apply(Entry entry, Bytes argument);
    }

    /** The key as a function has it. */
    interface Entry {
        /** The key. */
        Bytes key();

        /** Its value. */
        Optional<Bytes> value();

        /** Writes it; the expiry stays. */
        default void set(Bytes value) {
            set(value, Expiry.keep());
        }

        /** Writes it. */
        void set(Bytes value, Expiry expiry);

        /** Deletes it. */
        void delete();
    }

    /**
     * Registers a function on this node, in the place of one of that name. Do it on all nodes: where the leader lacks
     * it, the caller runs it itself.
     */
    void register(String name, KeyFunction function);

    /**
     * Runs a function on a key, atomically and at most once in effect.
     *
     * @throws InvalidRequestException if neither the leader nor this node has it, or it has thrown
     */
    Bytes call(String name, Bytes key, Bytes argument);

    /** As {@link #call}, with a future. */
    CompletableFuture<Bytes> callAsync(String name, Bytes key, Bytes argument);
}
