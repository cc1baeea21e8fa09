package io.elastickv.embedded.internal.simulation.process;

import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Runs the iterations of an event loop as events of its process. */
final class SimulatedPoller implements NodeChannel.Poller {
    private static final int MAX_BUSY_STEPS = 10_000;

    private final SimulatedProcess process;
    private @Nullable EventLoop loop;
    private boolean woken;
    private int busySteps;
    private @Nullable Long alarmNanos;

    SimulatedPoller(SimulatedProcess process) {
        this.process = process;
    }

    @Override
    public void runBy(Executor eventLoop) {
        loop = (EventLoop) eventLoop;
        wakeup();
    }

    @Override
    public void wakeup() {
        if (!woken) {
            woken = true;
            process.soon(() -> {
                woken = false;
                step();
            });
        }
    }

    private void step() {
        if (loop == null) {
            return;
        }
        long dueNanos = loop.step();
        busySteps = dueNanos <= process.nanoTime() ? busySteps + 1 : 0;
        if (busySteps > MAX_BUSY_STEPS) {
            throw new AssertionError("the event loop of " + process.hostName() + " spins");
        }
        if (dueNanos <= process.nanoTime()) {
            wakeup();
        } else if (alarmNanos == null || dueNanos < alarmNanos) {
            alarmNanos = dueNanos;
            process.after(dueNanos - process.nanoTime(), () -> {
                if (alarmNanos != null && alarmNanos == dueNanos) {
                    alarmNanos = null;
                    step();
                }
            });
        }
    }

    @Override
    public void await(long nanos) {
        throw new UnsupportedOperationException("a simulated event loop has no thread");
    }

    @Override
    public void take() {
        // Messages arrive as events.
    }

    @Override
    public void close() {
        loop = null;
    }
}
