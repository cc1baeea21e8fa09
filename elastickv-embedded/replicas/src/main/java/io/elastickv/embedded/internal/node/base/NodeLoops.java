package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.LoopDelays;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The event loops of a node. Each Raft group always runs on the same loop. Thread-safe. */
public final class NodeLoops implements AutoCloseable {

    private final List<EventLoop> loops = new ArrayList<>();
    private final NodeEnvironment environment;

    /**
     * Creates the loops, which do not run until {@link #start} is called.
     *
     * @param log the log to which the groups write, or null if the node is storage-less
     * @param wallMillis the wall clock
     * @param channel sends the groups' messages
     * @param callbacks completes the callers' futures
     * @param slowdown receives the loops' delays
     */
    public NodeLoops(
            NodeConfig config,
            @Nullable NodeLog log,
            LongSupplier wallMillis,
            NodeChannel channel,
            CallbackBatcher callbacks,
            Slowdown slowdown) {
        this.environment = config.environment();
        for (int i = 0; i < config.consensus().eventLoops(); i++) {
            NodeChannel.Poller wires = channel.addLoop();
            EventLoop loop = new EventLoop(
                    "elastickv-" + config.name() + "-loop-" + i,
                    log,
                    environment::nanoTime,
                    wallMillis,
                    new LoopSurroundings(channel, wires, callbacks, slowdown));
            wires.runBy(loop);
            loops.add(loop);
        }
    }

    /** Returns the total time that each loop has waited for work since it started, in nanoseconds. */
    long[] waitedNanos() {
        return loops.stream().mapToLong(EventLoop::waitedNanos).toArray();
    }

    public List<LoopDelays> delays() {
        return loops.stream().map(EventLoop::delays).toList();
    }

    public void start() {
        loops.forEach(environment::start);
    }

    /** Returns the loop that runs the given group. */
    public EventLoop of(int group) {
        return loops.get(group % loops.size());
    }

    /** Stops the loops after they have run the tasks that were already submitted. */
    @Override
    public void close() {
        loops.forEach(EventLoop::close);
    }
}
