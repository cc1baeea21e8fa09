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
 * The sockets that one event loop reads and writes directly, called fast connections ({@link Wire}). While the event
 * loop is idle, it waits on this class's selector. At the beginning of each iteration, the event loop reads the data
 * that has arrived.
 *
 * <p>Except for {@link #wakeup}, the methods must be called on the event loop's thread.
 */
public final class WireLoop implements NodeChannel.Poller, AutoCloseable {
    /** The size of the read buffer, which holds several full frames and the beginning of another. */
    private static final int IN_BYTES = 256 << 10;

    /** The size of the write buffer, which holds two full frames or many small frames. */
    private static final int OUT_BYTES = 128 << 10;

    /**
     * The size of the buffer for encrypted data (TLS records). The size meets two requirements:
     *
     * <ul>
     *   <li>The buffer can hold the encrypted form of a full write buffer ({@link #OUT_BYTES}).
     *   <li>The decrypted contents of this buffer always fit into the read buffer ({@link #IN_BYTES}), even if the read
     *       buffer already holds part of a frame.
     * </ul>
     */
    private static final int RECORD_BYTES = OUT_BYTES + 2 * TlsSession.MAX_RECORD_BYTES;

    private static final long NANOS_PER_MILLI = 1_000_000L;

    private final FrameReceiver receiver;
    private final Wires wires;
    private final Selector selector;
    private final ByteBuffer in = ByteBuffer.allocateDirect(IN_BYTES);
    private final ByteBuffer out = ByteBuffer.allocateDirect(OUT_BYTES);
    private final byte[] frame = new byte[Frames.FRAME_TARGET_BYTES];
    private @Nullable ByteBuffer records;
    private @Nullable Thread thread;
    private boolean selected;
    private volatile @Nullable Executor executor;

    public WireLoop(FrameReceiver receiver, Wires wires) {
        this.receiver = receiver;
        this.wires = wires;
        try {
            selector = Selector.open();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot open a selector for an event loop; check the limit on open files", e);
        }
    }

    @Override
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

    @Override
    public void await(long nanos) {
        try {
            selector.select(Math.max(1, (nanos + NANOS_PER_MILLI - 1) / NANOS_PER_MILLI));
            selected = true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (Thread.interrupted()) {
            // An event loop is not supposed to be interrupted. Clear the interrupt flag, because the selector would
            // otherwise return immediately from every later wait.
            selected = false;
        }
    }

    @Override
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

    @Override
    public void wakeup() {
        selector.wakeup();
    }

    /**
     * Closes the connections that this event loop reads and writes. Called when the loop stops. The small messages that
     * used these connections then travel over the connections that JGroups maintains to the same peers.
     */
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

    /** Returns the buffer for TLS records. It is a heap buffer, which the JDK can encrypt without copying. */
    ByteBuffer records() {
        if (records == null) {
            records = ByteBuffer.allocate(RECORD_BYTES);
        }
        return records;
    }

    ByteBuffer out() {
        return out;
    }

    /** Returns a buffer for a frame that is being read. The buffer is reused for the next frame. */
    byte[] frame() {
        return frame;
    }
}
