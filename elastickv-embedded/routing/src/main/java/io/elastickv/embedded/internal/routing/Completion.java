package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;

/**
 * A callback that receives the outcome of an operation exactly once. The callback may be invoked on an event loop, so
 * it must not block.
 */
public interface Completion<T> {

    /** Receives the result of an operation that succeeded. */
    void success(T result);

    /** Receives the exception of an operation that failed. */
    void failure(ElastickvException failure);
}
