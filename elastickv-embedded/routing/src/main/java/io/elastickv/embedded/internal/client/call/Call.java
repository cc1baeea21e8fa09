package io.elastickv.embedded.internal.client.call;

import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Requests;

/**
 * An API operation whose arguments have been validated and that is ready to start. The blocking API and the
 * asynchronous API run the same calls.
 */
public interface Call<T> {

    /** Starts the operation. The outcome is passed to {@code completion}. */
    void start(Requests requests, long deadlineNanos, Completion<T> completion);
}
