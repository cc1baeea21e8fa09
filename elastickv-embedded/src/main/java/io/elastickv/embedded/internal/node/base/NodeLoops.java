package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.routing.CallbackBatcher;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.WireLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The event loops of a node: each group is served by one of them, always the same. Thread-safe. */
public final class NodeLoops implements AutoCloseable {

    private final List<EventLoop> loops = new ArrayList<>();

    /**
     * Makes them; {@link #start} starts them.
     *
     * @param log where the groups write; null if the node is storage-less
     * @param wallMillis the wall clock
     * @param channel sends what the groups say
     * @param callbacks tells the callers
     */
    public NodeLoops(
            NodeConfig config,
            @Nullable NodeLog log,
            LongSupplier wallMillis,
            ClusterChannel channel,
            CallbackBatcher callbacks) {
        for (int i = 0; i < config.consensus().eventLoops(); i++) {
            WireLoop wires = channel.addLoop();
            EventLoop loop = new EventLoop(
                    "elastickv-" + config.name() + "-loop-" + i,
                    log,
                    wallMillis,
                    new LoopSurroundings(channel, wires, callbacks));
            wires.runBy(loop);
            loops.add(loop);
        }
    }

    /** How long each loop has waited for work since its start, in nanoseconds. */
    long[] waitedNanos() {
        return loops.stream().mapToLong(EventLoop::waitedNanos).toArray();
    }

    public void start() {
        loops.forEach(EventLoop::start);
    }

    /** The loop that serves a group. */
    public EventLoop of(int group) {
        return loops.get(group % loops.size());
    }

    /** Ends them, once they have done what they were given. */
    @Override
    public void close() {
        loops.forEach(EventLoop::close);
    }
}
