package io.elastickv.embedded.internal.transport;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** A minimal event loop, which serves a node's fast connections and runs submitted tasks. */
final class LoopThread implements Executor, AutoCloseable {
    private static final long WAIT_NANOS = 20_000_000L;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final ClusterChannel channel;
    private final WireLoop wires;
    private final Thread thread;
    private volatile boolean ended;

    LoopThread(ClusterChannel channel) {
        this.channel = channel;
        wires = channel.addLoop();
        thread = new Thread(this::run, "test-loop");
        thread.setDaemon(true);
        thread.start();
        wires.runBy(this);
    }

    @Override
    public void execute(Runnable task) {
        if (ended) {
            throw new RejectedExecutionException("the loop has ended");
        }
        tasks.add(task);
        wires.wakeup();
    }

    private void run() {
        channel.batchSendsOfThisThread();
        while (!ended) {
            wires.take();
            Runnable task;
            while ((task = tasks.poll()) != null) {
                task.run();
            }
            channel.flush();
            wires.await(WAIT_NANOS);
        }
        wires.close();
    }

    @Override
    public void close() {
        ended = true;
        wires.wakeup();
        try {
            thread.join(5_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
