package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.function.LongSupplier;

/** Lets tests in other packages create an event loop that has its own thread and reads the test's clocks. */
public final class ClockedLoops {

    private ClockedLoops() {}

    /** Creates a loop without a network. The caller starts the loop. */
    public static EventLoop create(String name, NodeLog log, LongSupplier nanos, LongSupplier wallMillis) {
        return new EventLoop(name, log, nanos, wallMillis, new NoNetwork());
    }
}
