package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.handshake.PeerSocket;
import io.elastickv.embedded.internal.transport.Outbox.OutFrame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fast connection to a peer, which is a socket that an event loop reads and writes directly. Small messages travel
 * over the socket in batches called frames. No helper thread stands between the thread that produces a frame and the
 * thread that consumes it.
 *
 * <p>The connection never blocks. If the peer cannot receive more data yet, the frames stay in the send queue for that
 * peer.
 *
 * <p>The fast connection carries a sequence of frames (batches of small messages) in each direction. Each frame is
 * preceded by its length in four bytes. Large messages and JGroups' own messages travel over a second connection to the
 * peer, the bulk connection, which JGroups manages.
 *
 * <p>Unless stated otherwise, the methods must be called on the event loop's thread.
 */
final class Wire {
    private static final Logger log = LoggerFactory.getLogger(Wire.class);

    final Link link;

    private final SocketChannel channel;
    private final @Nullable WireTls tls;
    private final WireLoop loop;
    private final LinkContext context;

    /** Holds, in its first {@link #partLength} bytes, the beginning of a frame that has not arrived completely. */
    private byte[] part = new byte[0];

    private int partLength;

    /** Holds, from {@link #unsentFrom} to its end, the bytes that the socket has not accepted yet. */
    private byte[] unsent = new byte[0];

    private int unsentFrom;
    private @Nullable SelectionKey key;

    private final Runnable askedFlush = this::flushAsAsked;
    private volatile boolean flushAsked;
    private volatile boolean stuck;
    private volatile boolean closing;
    private volatile boolean closed;

    Wire(Link link, PeerSocket socket, WireLoop loop, LinkContext context) {
        this.link = link;
        this.channel = socket.socket().getChannel();
        this.tls = socket.tls() == null ? null : new WireTls(socket.tls(), loop);
        this.loop = loop;
        this.context = context;
    }

    /**
     * Starts reading from this connection, and lets the peer's {@link Link} use it for sending. May be called on any
     * thread.
     */
    void open() {
        try {
            loop.executor().execute(this::register);
        } catch (RejectedExecutionException e) {
            closeChannel(); // The node is closing.
        }
    }

    private void register() {
        Selector selector = loop.selector();
        try {
            channel.configureBlocking(false);
            key = channel.register(selector, SelectionKey.OP_READ, this);
        } catch (IOException | RuntimeException e) {
            closeChannel();
            return;
        }
        link.offer(this);
    }

    /** Sends the queued frames: immediately on the event loop's thread, and asynchronously from any other thread. */
    public void signal() {
        if (loop.isCurrent()) {
            flush();
        } else if (!flushAsked) {
            flushAsked = true;
            try {
                execute(askedFlush);
            } catch (Error e) {
                flushAsked = false; // Scheduling the flush ran out of memory, so let the next caller try again.
                throw e;
            }
        }
    }

    private void flushAsAsked() {
        flushAsked = false;
        flush();
    }

    /** Returns whether the socket is full because the peer is not reading fast enough. May be called on any thread. */
    public boolean isStuck() {
        return stuck;
    }

    /** Returns whether the connection is closed. May be called on any thread. */
    public boolean isClosed() {
        return closed;
    }

    /** Schedules the closing of the connection on its event loop. May be called on any thread. */
    public void closeSoon() {
        if (!closing) {
            closing = true;
            execute(this::close);
        }
    }

    private void execute(Runnable task) {
        try {
            loop.executor().execute(task);
        } catch (RejectedExecutionException e) {
            log.debug(
                    "{}: the event loop has stopped and has already closed the fast connection to {}",
                    context.nodeName(),
                    link);
        }
    }

    /** Writes the link's queued frames until the socket is full. */
    private void flush() {
        if (closed || closing || stuck || !link.sendsOver(this)) {
            return;
        }
        try {
            while (writeFrames()) {}
            // Close the connection after a java.lang.Error too, because half a frame may have been sent before an
            // OutOfMemoryError.
        } catch (IOException | RuntimeException | Error e) {
            log.debug("{}: lost the connection to {}: {}", context.nodeName(), link, e.toString());
            // Close later, because closing invokes RPC callbacks and the caller may be in the middle of other work.
            closeSoon();
        }
    }

    /** Writes as many frames as fit into one system call. Returns whether more frames may be ready to write. */
    private boolean writeFrames() throws IOException {
        ByteBuffer out = loop.out().clear();
        boolean more = false;
        OutFrame frame = link.outbox.takeFrame();
        while (frame != null) {
            int length = frame.buffer.limit();
            if (link.taken(frame)) {
                out.putInt(length).put(frame.bytes(), 0, length);
            }
            link.outbox.recycle(frame);
            more = out.remaining() < Integer.BYTES + Frames.FRAME_TARGET_BYTES;
            frame = more ? null : link.outbox.takeFrame();
        }
        if (out.flip().hasRemaining()) {
            ByteBuffer bytes = tls == null ? out : tls.encrypt(out);
            channel.write(bytes);
            if (bytes.hasRemaining()) {
                unsent = new byte[bytes.remaining()];
                bytes.get(unsent);
                unsentFrom = 0;
                wait(true);
                return false;
            }
        }
        return more;
    }

    private void wait(boolean forRoom) {
        stuck = forRoom;
        SelectionKey registered = key;
        if (registered != null) {
            registered.interestOps(forRoom ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ);
        }
    }

    /** Handles a socket that has become readable or writable. */
    void ready() {
        SelectionKey ready = key;
        try {
            if (ready != null && ready.isWritable()) {
                writeUnsent();
            }
            if (ready != null && ready.isReadable() && !read()) {
                close();
            }
        } catch (IOException | RuntimeException | Error e) {
            log.debug("{}: lost the connection to {}: {}", context.nodeName(), link, e.toString());
            close();
        }
    }

    private void writeUnsent() throws IOException {
        ByteBuffer rest = ByteBuffer.wrap(unsent, unsentFrom, unsent.length - unsentFrom);
        channel.write(rest);
        unsentFrom = rest.position();
        if (!rest.hasRemaining()) {
            unsent = new byte[0];
            unsentFrom = 0;
            wait(false);
            flush();
        }
    }

    /** Reads from the socket and passes complete frames to the receiver. Returns false at the end of the stream. */
    private boolean read() throws IOException {
        ByteBuffer in = loop.in().clear().put(part, 0, partLength);
        if ((tls == null ? channel.read(in) : tls.read(channel, in)) < 0) {
            return false;
        }
        in.flip();
        while (in.remaining() >= Integer.BYTES) {
            int length = in.getInt(in.position());
            if (length < 0 || length > Frames.FRAME_TARGET_BYTES) {
                throw new IOException("a frame claims to have " + length + " bytes; at most "
                        + Frames.FRAME_TARGET_BYTES + " are accepted");
            }
            if (in.remaining() < Integer.BYTES + length) {
                break;
            }
            byte[] frame = loop.frame();
            in.position(in.position() + Integer.BYTES).get(frame, 0, length);
            loop.receiver().wireFrame(link, frame, length);
        }
        partLength = in.remaining();
        if (part.length < partLength) {
            part = new byte[partLength];
        }
        in.get(part, 0, partLength);
        return true;
    }

    /** Closes this connection. Later frames for the peer travel over the JGroups connection (the bulk connection). */
    void close() {
        if (closed) {
            return;
        }
        closed = true;
        SelectionKey registered = key;
        if (registered != null) {
            registered.cancel();
        }
        closeChannel();
        link.wireClosed(this);
    }

    private void closeChannel() {
        closed = true;
        try {
            channel.close();
        } catch (IOException e) {
            log.debug("{}: a connection to {} ended with an error", context.nodeName(), link, e);
        }
    }
}
