package io.elastickv.api;

import java.util.concurrent.CompletableFuture;

/**
 * A 64-bit counter that all nodes share, with the method names of {@link java.util.concurrent.atomic.AtomicLong}. A
 * counter that does not exist is 0. Each call is one linearizable operation of the {@link KeyValueStore}, with the
 * store's timeout and exceptions. An addition that would overflow throws {@link InvalidRequestException} and changes
 * nothing. Implementations are thread-safe.
 */
public interface DistributedCounter {
    /** {@return the key that holds the value as decimal text, for batches, transactions and Redis clients} */
    Bytes storeKey();

    /** {@return the current value} */
    long get();

    /**
     * Sets the value.
     *
     * @param value the new value
     */
    void set(long value);

    /**
     * Sets the value, and returns the previous value.
     *
     * @param value the new value
     * @return the previous value
     */
    long getAndSet(long value);

    /**
     * Sets the value if the counter has the expected value.
     *
     * @param expected the value that the counter must have
     * @param value the new value
     * @return whether the value was set
     */
    boolean compareAndSet(long expected, long value);

    /**
     * Adds a number.
     *
     * @param delta the number to add, which may be negative
     * @return the new value
     */
    long addAndGet(long delta);

    /**
     * Adds a number.
     *
     * @param delta the number to add, which may be negative
     * @return the previous value
     */
    default long getAndAdd(long delta) {
        return addAndGet(delta) - delta;
    }

    /** {@return the value after this call has added 1} */
    default long incrementAndGet() {
        return addAndGet(1);
    }

    /** {@return the value after this call has subtracted 1} */
    default long decrementAndGet() {
        return addAndGet(-1);
    }

    /** {@return the value before this call has added 1} */
    default long getAndIncrement() {
        return getAndAdd(1);
    }

    /** {@return the value before this call has subtracted 1} */
    default long getAndDecrement() {
        return getAndAdd(-1);
    }

    /**
     * {@return a view of this counter whose operations return futures}
     *
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default Async async() {
        throw new UnsupportedOperationException("async");
    }

    /** The asynchronous view of a counter. Its futures complete, or fail, on the node's callback executor. */
    interface Async {
        /** {@return a future of the current value} */
        CompletableFuture<Long> get();

        /**
         * Sets the value.
         *
         * @param value the new value
         * @return a future that completes when the value is set
         */
        CompletableFuture<Void> set(long value);

        /**
         * Sets the value, and returns the previous value.
         *
         * @param value the new value
         * @return a future of the previous value
         */
        CompletableFuture<Long> getAndSet(long value);

        /**
         * Sets the value if the counter has the expected value.
         *
         * @param expected the value that the counter must have
         * @param value the new value
         * @return a future that tells whether the value was set
         */
        CompletableFuture<Boolean> compareAndSet(long expected, long value);

        /**
         * Adds a number.
         *
         * @param delta the number to add, which may be negative
         * @return a future of the new value
         */
        CompletableFuture<Long> addAndGet(long delta);

        /**
         * Adds a number.
         *
         * @param delta the number to add, which may be negative
         * @return a future of the previous value
         */
        default CompletableFuture<Long> getAndAdd(long delta) {
            return addAndGet(delta).thenApply(sum -> sum - delta);
        }

        /** {@return a future of the value after this call has added 1} */
        default CompletableFuture<Long> incrementAndGet() {
            return addAndGet(1);
        }

        /** {@return a future of the value after this call has subtracted 1} */
        default CompletableFuture<Long> decrementAndGet() {
            return addAndGet(-1);
        }

        /** {@return a future of the value before this call has added 1} */
        default CompletableFuture<Long> getAndIncrement() {
            return getAndAdd(1);
        }

        /** {@return a future of the value before this call has subtracted 1} */
        default CompletableFuture<Long> getAndDecrement() {
            return getAndAdd(-1);
        }
    }
}
