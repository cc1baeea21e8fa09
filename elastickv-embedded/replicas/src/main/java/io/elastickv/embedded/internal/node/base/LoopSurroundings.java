package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.transport.NodeChannel;

/**
 * Connects an event loop to the network and to the application's callers. An idle loop waits for network input. The
 * loop flushes outgoing messages and callbacks in batches. Messages to peers are flushed first, so that the peers can
 * start their work while the callbacks run.
 */
record LoopSurroundings(NodeChannel channel, NodeChannel.Poller wires, CallbackBatcher callbacks, Slowdown slowdown)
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
