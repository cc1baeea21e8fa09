package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.CallbackBatcher;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.WireLoop;

/**
 * What is around an event loop of a node: it waits for the network, and what it has for the peers and the callers
 * leaves in one go. The peers come first, as they have work to do with it.
 */
record LoopSurroundings(ClusterChannel channel, WireLoop wires, CallbackBatcher callbacks)
        implements EventLoop.Surroundings {

    @Override
    public void started() {
        channel.batchSendsOfThisThread();
        callbacks.batchThoseOfThisThread();
    }

    @Override
    public void await(long nanos) {
        wires.await(nanos);
    }

    @Override
    public void wakeup() {
        wires.wakeup();
    }

    @Override
    public void receive() {
        wires.take();
    }

    @Override
    public void send() {
        channel.flush();
    }

    @Override
    public void iterated() {
        callbacks.flush();
    }

    @Override
    public void close() {
        wires.close();
    }
}
