package io.elastickv.embedded.internal.engine;

import io.elastickv.embedded.internal.transport.Rpc;

/** An engine's network, on which the event loop sends the messages of one iteration together. Thread-safe. */
public interface BatchingRpc extends Rpc {

    /**
     * Switches the calling thread to batched sending. From now on, the requests and replies that this thread sends may
     * be held back until the thread calls {@link #flush}. Only one thread can use this mode.
     */
    void batchSendsOfThisThread();

    /** Starts sending all queued requests and replies. */
    void flush();
}
