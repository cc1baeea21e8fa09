package io.elastickv.embedded.internal.transport;

/** The settings and services of the channel that a {@link Link} uses. */
interface LinkContext {
    String nodeName();

    NodeTcp tcp();

    /** Returns the current header for outgoing frames. */
    byte[] header();

    int headerBytes();

    int maxOutboxBytes();

    /** Returns the maximum size of an item, including its header. */
    int maxItemBytes();

    long reconnectDelayNanos();

    /** Returns the nanoseconds since an arbitrary time before the channel was created. The result is never negative. */
    long nanos();

    TransportStats stats();

    /** Returns whether the link filter allows messages to this peer. */
    boolean mayReach(Link link);

    /** Returns whether the link filter allows messages from this peer. */
    boolean mayHear(Link link);

    void wakeMonitor();

    /** Counts and logs an exception that a callback or listener threw. */
    void callbackFailed(Throwable e);

    /** Reports the failure of an RPC to its callback. An exception from the callback is logged. */
    void finish(RpcCallback callback, RpcFailure failure);

    Thread thread(String role, Runnable body);
}
