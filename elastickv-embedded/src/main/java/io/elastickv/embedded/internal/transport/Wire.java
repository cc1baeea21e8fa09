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
 * A connection to a peer that an event loop reads and writes itself: a frame takes no thread but the one that made it
 * and the one that it is for. Never blocks: what the peer does not take yet waits in the outbox.
 *
 * <p>Carries {@code length(4) frame}, both ways. Large items and JGroups' messages go over JGroups' connection.
 *
 * <p>All methods are for the loop's thread, unless said otherwise.
 */
final class Wire {
    private static final Logger log = LoggerFactory.getLogger(Wire.class);

    final Link link;

    private final SocketChannel channel;
    private final @Nullable WireTls tls;
    private final WireLoop loop;
    private final LinkContext context;

    /** The beginning of a frame whose end has not arrived; the first {@link #partLength} bytes. */
    private byte[] part = new byte[0];

    private int partLength;

    /** What the socket did not take, if anything: {@link #unsentFrom} to its end. */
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

    /** Any thread: begins to read, and offers itself to the link for sending. */
    void open() {
        try {
            loop.executor().execute(this::register);
        } catch (RejectedExecutionException e) {
            closeChannel(); // the node is closing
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

    /** Any thread: sends what waits, at once if this is the loop's thread. */
    void signal() {
        if (loop.isCurrent()) {
            flush();
        } else if (!flushAsked) {
            flushAsked = true;
            try {
                execute(askedFlush);
            } catch (Error e) {
                flushAsked = false; // there is no memory for it: whoever comes next asks again
                throw e;
            }
        }
    }

    private void flushAsAsked() {
        flushAsked = false;
        flush();
    }

    /** Any thread: whether the peer does not take what was sent. */
    boolean isStuck() {
        return stuck;
    }

    /** Any thread. */
    boolean isClosed() {
        return closed;
    }

    /** Any thread: ends the connection soon. */
    void closeSoon() {
        if (!closing) {
            closing = true;
            execute(this::close);
        }
    }

    private void execute(Runnable task) {
        try {
            loop.executor().execute(task);
        } catch (RejectedExecutionException e) {
            log.debug("{}: the loop of {} has ended, and closed it", context.nodeName(), link);
        }
    }

    /** Writes the link's frames as far as the socket takes them. */
    private void flush() {
        if (closed || closing || stuck || !link.sendsOver(this)) {
            return;
        }
        try {
            while (writeFrames()) {}
        } catch (IOException | RuntimeException | Error e) { // without memory half a frame may have been sent
            log.debug("{}: lost the connection to {}: {}", context.nodeName(), link, e.toString());
            // Later: what ends with the connection calls back, and this may be the middle of somebody's work.
            closeSoon();
        }
    }

    /** Writes as many frames as go into one call of the system; whether there may be more. */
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

    /** The socket has something, or has room. */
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

    /** Gives what has arrived to the receiver; false at the end of the connection. */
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
            byte[] frame = loop.frame(length);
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

    /** Ends the connection; the link sends over JGroups' from now on. */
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
