package io.elastickv.embedded.internal.engine.host;

import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.engine.BatchingRpc;
import io.elastickv.embedded.internal.raft.EventLoop;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Connects the event loop to the rest of the node, so that the loop sends messages and completes futures in batches.
 * The loop does not poll the network, because incoming messages arrive on other threads. An idle loop therefore only
 * waits for tasks.
 */
final class LoopSurroundings implements EventLoop.Surroundings {

    private final BatchingRpc rpc;
    private final CallbackBatcher callbacks;
    private volatile @Nullable Thread thread;

    LoopSurroundings(BatchingRpc rpc, CallbackBatcher callbacks) {
        this.rpc = rpc;
        this.callbacks = callbacks;
    }

    @Override
    public void started() {
        thread = Thread.currentThread();
        rpc.batchSendsOfThisThread();
        callbacks.batchThoseOfThisThread();
    }

    @Override
    public void await(long nanos) {
        LockSupport.parkNanos(this, nanos);
    }

    @Override
    public void wakeup() {
        LockSupport.unpark(thread);
    }

    @Override
    public void receive() {
        // Messages arrive as tasks.
    }

    @Override
    public void send() {
        rpc.flush();
    }

    @Override
    public void iterated() {
        callbacks.flush();
    }

    @Override
    public void close() {
        rpc.flush();
    }
}
