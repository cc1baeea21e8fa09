package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.tls.TlsSession;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Wire}s of one event loop. The loop waits here instead of sleeping, and takes what has come at the
 * beginning of each iteration.
 *
 * <p>For the loop's thread, except {@link #wakeup}.
 */
public final class WireLoop implements AutoCloseable {
    /** Holds several full frames, and the beginning of another. */
    private static final int IN_BYTES = 256 << 10;

    /** Two full frames, or many small ones. */
    private static final int OUT_BYTES = 128 << 10;

    /** Takes all of {@link #OUT_BYTES} encrypted, and decrypted fits into {@link #IN_BYTES} behind part of a frame. */
    private static final int RECORD_BYTES = OUT_BYTES + 2 * TlsSession.MAX_RECORD_BYTES;

    private static final long NANOS_PER_MILLI = 1_000_000L;

    private final FrameReceiver receiver;
    private final Wires wires;
    private final Selector selector;
    private final ByteBuffer in = ByteBuffer.allocateDirect(IN_BYTES);
    private final ByteBuffer out = ByteBuffer.allocateDirect(OUT_BYTES);
    private byte[] frame = new byte[Frames.FRAME_TARGET_BYTES];
    private @Nullable ByteBuffer records;
    private @Nullable Thread thread;
    private boolean selected;
    private volatile @Nullable Executor executor;

    WireLoop(FrameReceiver receiver, Wires wires) {
        this.receiver = receiver;
        this.wires = wires;
        try {
            selector = Selector.open();
        } catch (IOException e) {
            throw new UncheckedIOException("no more files can be opened", e);
        }
    }

    /** Who runs tasks on the loop, and refuses them once it has ended. Connections are made from now on. */
    public void runBy(Executor loop) {
        executor = loop;
        wires.add(this);
    }

    Executor executor() {
        Executor running = executor;
        if (running == null) {
            throw new IllegalStateException("no loop runs these connections yet");
        }
        return running;
    }

    /** Waits until something has come, {@link #wakeup} is called, or the time is over. */
    public void await(long nanos) {
        try {
            selector.select(Math.max(1, (nanos + NANOS_PER_MILLI - 1) / NANOS_PER_MILLI));
            selected = true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (Thread.interrupted()) {
            // Nobody may interrupt a loop; if somebody did, it would never wait again.
            selected = false;
        }
    }

    /** Takes what has come, without waiting. */
    public void take() {
        thread = Thread.currentThread();
        try {
            if (!selected && selector.selectNow() == 0) {
                return;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        selected = false;
        Set<SelectionKey> keys = selector.selectedKeys();
        for (SelectionKey key : keys) {
            if (key.isValid() && key.attachment() instanceof Wire wire) {
                wire.ready();
            }
        }
        keys.clear();
    }

    /** Ends a wait, or the next one. Any thread. */
    public void wakeup() {
        selector.wakeup();
    }

    /** The loop ends: the links send over JGroups' connections again. */
    @Override
    public void close() {
        for (SelectionKey key : List.copyOf(selector.keys())) {
            if (key.attachment() instanceof Wire wire) {
                wire.close();
            }
        }
        try {
            selector.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean isCurrent() {
        return Thread.currentThread() == thread;
    }

    Selector selector() {
        return selector;
    }

    FrameReceiver receiver() {
        return receiver;
    }

    ByteBuffer in() {
        return in;
    }

    /** Room for TLS records; on the heap, where the JDK encrypts without copying. */
    ByteBuffer records() {
        if (records == null) {
            records = ByteBuffer.allocate(RECORD_BYTES);
        }
        return records;
    }

    ByteBuffer out() {
        return out;
    }

    /** Room for a frame that is being read; valid until the next one. */
    byte[] frame(int length) {
        if (frame.length < length) {
            frame = new byte[length];
        }
        return frame;
    }
}
