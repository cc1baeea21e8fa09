package io.elastickv.embedded.internal.raft;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** The environment of an event loop that only runs tasks and has no connections. */
public final class NoNetwork implements EventLoop.Surroundings {
    private final Runnable onStart;
    private final Runnable onSend;
    private volatile Thread thread;
    private volatile long lastWaitNanos;

    public NoNetwork() {
        this(() -> {}, () -> {});
    }

    /**
     * Creates an instance that calls {@code onStart} when the loop starts, and {@code onSend} whenever it flushes
     * messages.
     */
    NoNetwork(Runnable onStart, Runnable onSend) {
        this.onStart = onStart;
        this.onSend = onSend;
    }

    @Override
    public void started() {
        thread = Thread.currentThread();
        onStart.run();
    }

    @Override
    public void await(long nanos) {
        lastWaitNanos = nanos;
        LockSupport.parkNanos(this, nanos);
    }

    /** Returns the timeout of the event loop's latest wait. */
    Duration lastWait() {
        return Duration.ofNanos(lastWaitNanos);
    }

    @Override
    public void wakeup() {
        LockSupport.unpark(thread);
    }

    @Override
    public void receive() {}

    @Override
    public void send() {
        onSend.run();
    }

    @Override
    public void iterated() {}

    @Override
    public void close() {}
}
