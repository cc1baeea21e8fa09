package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import java.util.function.Consumer;

/**
 * A callback that receives the outcome of an operation exactly once. The callback may be invoked on an event loop, so
 * it must not block.
 */
public interface Completion<T> {

    /** Receives the result of an operation that succeeded. */
    void success(T result);

    /** Receives the exception of an operation that failed. */
    void failure(ElastickvException failure);

    /**
     * Returns the completion of an intermediate step. If the step fails, this completion receives the failure.
     * Otherwise {@code next} continues the operation.
     */
    default <R> Completion<R> afterStep(Consumer<R> next) {
        return new Completion<>() {
            @Override
            public void success(R result) {
                next.accept(result);
            }

            @Override
            public void failure(ElastickvException failure) {
                Completion.this.failure(failure);
            }
        };
    }

    /** Returns a completion that passes the outcome to one of two functions. */
    static <T> Completion<T> of(Consumer<T> onSuccess, Consumer<ElastickvException> onFailure) {
        return new Completion<>() {
            @Override
            public void success(T result) {
                onSuccess.accept(result);
            }

            @Override
            public void failure(ElastickvException failure) {
                onFailure.accept(failure);
            }
        };
    }
}
