package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.function.LongSupplier;

/** An event loop without a thread. A simulator runs the loop and supplies its clocks. */
public final class SteppedLoop {

    /** The interval between the loop's ticks, in nanoseconds. */
    public static final long TICK_NANOS = 20_000_000L;

    private final EventLoop loop;

    public SteppedLoop(String name, NodeLog log, LongSupplier nanos, LongSupplier wallMillis) {
        loop = new EventLoop(name, log, nanos, wallMillis, new NoNetwork());
    }

    public EventLoop loop() {
        return loop;
    }

    /** Runs one iteration, and returns whether more work is pending. */
    public boolean iterate() {
        return loop.iterate();
    }
}
