package io.elastickv.api;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Registers and calls functions that atomically read and update keys. Obtain an instance from
 * {@link ElastickvNode#functions()}. Implementations are thread-safe.
 *
 * <p>A {@link KeyFunction} works on one key. A {@link TransactionFunction} works on any number of keys and key ranges.
 * A function runs on the node that leads the key's shard, so the value does not have to travel to the caller.
 *
 * <pre>{@code
 * // On every node:
 * node.functions().register("append", (entry, suffix) -> {
 *     String text = entry.value().map(Bytes::toUtf8).orElse("") + suffix.toUtf8();
 *     entry.set(Bytes.utf8(text));
 *     return Bytes.utf8(text);
 * });
 *
 * // On any node:
 * Bytes result = node.functions().call("append", Bytes.utf8("log"), Bytes.utf8("a"));
 * }</pre>
 *
 * <p>A function does not have to be deterministic, because the replicas receive only the function's changes and do not
 * run the function. Concurrent calls on the same key do not conflict: the calls are queued, and their changes are
 * replicated together.
 *
 * <p>If a node fails while running a function, the call is repeated on another node. If the first attempt had already
 * taken effect, the caller receives the stored result of that attempt. However, a result is stored only within two size
 * limits:
 *
 * <ul>
 *   <li>The result has at most 16 KiB.
 *   <li>All results of one node's concurrent calls on the same key have at most 64 KiB in total.
 * </ul>
 */
public interface Functions {
    /**
     * A function that reads and updates one key. The function should be fast, because other calls on the key have to
     * wait. The function must not have side effects, because the function may run several times. The function runs
     * again if a write that is not a function call changes the key concurrently.
     */
    @FunctionalInterface
    interface KeyFunction {
        /**
         * Reads and optionally changes a key. If this method throws an exception, its changes are discarded.
         *
         * @param entry the key and its current value
         * @param argument the argument that the caller passed
         * @return the result for the caller, which must not be null
         */
        Bytes apply(Entry entry, Bytes argument);
    }

    /** The key on which a {@link KeyFunction} runs. Changes to the entry are written after the function returns. */
    interface Entry {
        /**
         * Returns the key.
         *
         * @return the key that the caller passed
         */
        Bytes key();

        /**
         * Returns the current value, including any change that the function has already made.
         *
         * @return the value, or an empty optional if the key does not exist
         */
        Optional<Bytes> value();

        /**
         * Sets the value. The key keeps its expiry, unless it belongs to a map whose {@link MapPolicy} sets one.
         *
         * @param value the new value
         */
        default void set(Bytes value) {
            set(value, Expiry.keep());
        }

        /**
         * Sets the value and the expiry.
         *
         * @param value the new value
         * @param expiry the expiry of the key
         */
        void set(Bytes value, Expiry expiry);

        /** Deletes the key. */
        void delete();
    }

    /**
     * Registers a function on this node, replacing any function with the same name. Register each function on all
     * nodes. If the leader of a key's shard does not have the function, the calling node runs the function itself.
     *
     * @param name the name of the function, 1 to 1,024 bytes in UTF-8
     * @param function the function
     * @throws InvalidRequestException if the name is empty or too long
     */
    void register(String name, KeyFunction function);

    /**
     * Runs a registered function atomically on a key. The function may run several times, but takes effect at most
     * once. The call can fail in the same ways as a write to the {@link KeyValueStore}.
     *
     * @param name the name under which the function is registered
     * @param key the key to run the function on
     * @param argument the argument to pass to the function
     * @return the function's result
     * @throws InvalidRequestException if the function threw an exception, or if the function is missing both on the
     *     shard's leader and on this node
     */
    Bytes call(String name, Bytes key, Bytes argument);

    /**
     * Runs a registered function atomically on a key. This method is the asynchronous form of {@link #call}.
     *
     * @param name the name under which the function is registered
     * @param key the key to run the function on
     * @param argument the argument to pass to the function
     * @return a future that completes with the function's result
     */
    CompletableFuture<Bytes> callAsync(String name, Bytes key, Bytes argument);

    /**
     * A function that runs as a transaction. The function should be fast, because other calls on the same keys have to
     * wait. The function may run several times, and therefore must not have side effects.
     *
     * <pre>{@code
     * // On every node:
     * node.functions().registerTransaction("move", (tx, keys, argument) -> {
     *     Optional<Bytes> value = tx.get(keys.get(0));
     *     tx.delete(keys.get(0));
     *     value.ifPresent(moved -> tx.put(keys.get(1), moved));
     *     return value.orElse(Bytes.empty());
     * });
     *
     * // On any node:
     * node.functions().transact("move", List.of(Bytes.utf8("inbox"), Bytes.utf8("archive")), Bytes.empty());
     * }</pre>
     */
    @FunctionalInterface
    interface TransactionFunction {
        /**
         * Reads and changes keys. If this method throws an exception, its changes are discarded.
         *
         * @param transaction the transaction through which the function reads and writes
         * @param keys the keys that the caller passed, which have already been fetched
         * @param argument the argument that the caller passed
         * @return the result for the caller, which must not be null
         */
        Bytes apply(Transaction transaction, List<Bytes> keys, Bytes argument);
    }

    /**
     * Registers a transaction function on this node, replacing any transaction function with the same name. Register
     * each function on all nodes. If the node that should run a call does not have the function, the calling node runs
     * the function itself.
     *
     * @param name the name of the function, 1 to 1,024 bytes in UTF-8
     * @param function the function
     * @throws InvalidRequestException if the name is empty or too long
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default void registerTransaction(String name, TransactionFunction function) {
        throw new UnsupportedOperationException("registerTransaction");
    }

    /**
     * Runs a registered transaction function as a strictly serializable transaction. The limits of
     * {@link KeyValueStore#transact(java.util.Collection, java.util.function.Function)} apply.
     *
     * <p>Function calls that have a key in common run one after the other, even if the calls come from different nodes.
     * Several such calls are committed together.
     *
     * <p>A call is fastest if all its keys are in one slot. The function may also use keys that are not in
     * {@code keys}, at the cost of an additional read.
     *
     * @param name the name under which the function is registered
     * @param keys the keys that the function is expected to use; at least one
     * @param argument the argument to pass to the function
     * @return the function's result
     * @throws InvalidRequestException if the function is not registered, threw an exception or exceeded a limit
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default Bytes transact(String name, List<Bytes> keys, Bytes argument) {
        throw new UnsupportedOperationException("transact");
    }

    /**
     * Runs a registered transaction function. This method is the asynchronous form of {@link #transact}.
     *
     * @param name the name under which the function is registered
     * @param keys the keys that the function is expected to use; at least one
     * @param argument the argument to pass to the function
     * @return a future that completes with the function's result
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default CompletableFuture<Bytes> transactAsync(String name, List<Bytes> keys, Bytes argument) {
        throw new UnsupportedOperationException("transactAsync");
    }
}
