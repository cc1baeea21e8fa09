package io.elastickv.embedded.internal.files;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the operations on a disk, so that another thread can notice when no operation ends. Thread-safe. */
public final class DiskActivity {
    private final AtomicLong begun = new AtomicLong();
    private final AtomicLong ended = new AtomicLong();
    private volatile Runnable listener = () -> {};
    private volatile boolean hanging;

    /** Sets the listener that runs at the beginning of each operation. The listener must be quick. */
    public void onBegin(Runnable value) {
        listener = value;
    }

    /** Records the beginning of an operation. The caller must call {@link #end} unless this method throws. */
    public void begin() {
        begun.incrementAndGet();
        try {
            listener.run();
        } catch (RuntimeException | Error e) {
            end();
            throw e;
        }
    }

    public void end() {
        ended.incrementAndGet();
    }

    /** Returns the number of operations that have ended. */
    public long ended() {
        return ended.get();
    }

    /** Returns whether an operation is in progress. */
    public boolean isBusy() {
        return ended.get() < begun.get();
    }

    /** Records the observer's verdict that the operations in progress take too long. */
    public void setHanging(boolean value) {
        hanging = value;
    }

    public boolean isHanging() {
        return hanging;
    }
}
