package io.elastickv.embedded.internal.client;

import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Requests;

/** An operation of the API, checked and ready to start: what the blocking and the asynchronous view share. */
public interface Call<T> {

    /** Starts it; {@code completion} is told its end. */
    void start(Requests requests, long deadlineNanos, Completion<T> completion);
}
