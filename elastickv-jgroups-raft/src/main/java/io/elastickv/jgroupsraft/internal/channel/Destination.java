package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.handshake.Handshakes;
import io.elastickv.embedded.internal.handshake.PeerSocket;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TCP connections between this node and one remote address, and the queue of messages for that address. There can
 * be several connections. Incoming messages are read from all connections, but outgoing messages are written only to
 * the oldest connection. Each message is preceded by its length. {@link PeerTcp} uses this class. Thread-safe.
 *
 * <p>Normally, a dedicated writer thread opens the connection and writes the queued messages. If the queue is full or
 * the connection fails, messages are dropped, and JGroups' reliability protocols send them again.
 *
 * <p>If the queue is empty, the thread of a {@link PeerLink} writes its message to the connection itself, without the
 * writer thread. This write can block. Other peers are not delayed, because each peer has its own {@code PeerLink}
 * thread.
 */
final class Destination {
    private static final Logger LOG = LoggerFactory.getLogger(Destination.class);

    /**
     * The maximum size of a message. The limit is far above the size of the store's messages, and also far above the
     * size of a JGroups view of a very large cluster.
     */
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    private static final int MAX_QUEUED_BYTES = 2 * PeerLink.WINDOW_BYTES;
    private static final int BUFFER_BYTES = 64 << 10;
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WRITER_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final IpAddress address;
    private final PeerTcp transport;
    private final Handshakes handshakes;
    private final ChannelThreads threads;
    private final Deque<byte[]> queue = new ArrayDeque<>();
    private final List<PeerSocket> connections = new ArrayList<>();
    private int queuedBytes;
    private boolean writerRunning;

    /** Whether a thread is connecting or writing. */
    private boolean writing;

    private boolean closed;
    private volatile boolean failed;
    private volatile long heardNanos = System.nanoTime();

    Destination(IpAddress address, PeerTcp transport, Handshakes handshakes, ChannelThreads threads) {
        this.address = address;
        this.transport = transport;
        this.handshakes = handshakes;
        this.threads = threads;
    }

    /** Returns whether the last attempt to connect has failed. */
    boolean hasFailed() {
        return failed;
    }

    /** Returns whether nothing has arrived recently. */
    boolean isSilent() {
        return System.nanoTime() - heardNanos > SILENCE_NANOS;
    }

    void send(byte[] data, int offset, int length) {
        byte[] message = ByteBuffer.allocate(Integer.BYTES + length)
                .putInt(length)
                .put(data, offset, length)
                .array();
        synchronized (this) {
            if (!ChannelThreads.mayBlockOnPeer() || writing || !queue.isEmpty() || connections.isEmpty()) {
                enqueue(message);
                return;
            }
            writing = true;
        }
        write(message);
    }

    private void enqueue(byte[] message) {
        if (closed || queuedBytes >= MAX_QUEUED_BYTES) {
            return;
        }
        queue.add(message);
        queuedBytes += message.length;
        if (!writerRunning) {
            threads.thread("send", this::writeQueued).start();
            writerRunning = true;
        } else if (!writing) {
            notifyAll();
        }
    }

    private void writeQueued() {
        for (byte[] message = take(); message != null; message = take()) {
            write(message);
        }
    }

    /**
     * Waits until a message is queued and no other thread is writing, and returns the message. The caller then has the
     * exclusive right to write. Returns null if the writer thread should end.
     */
    private synchronized byte @Nullable [] take() {
        long deadline = System.nanoTime() + WRITER_IDLE_NANOS;
        try {
            while (!closed && (writing || queue.isEmpty()) && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
                if (!queue.isEmpty()) {
                    deadline = System.nanoTime() + WRITER_IDLE_NANOS;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        byte[] message = writing ? null : queue.poll();
        if (message == null) {
            writerRunning = false;
        } else {
            queuedBytes -= message.length;
            writing = true;
        }
        return message;
    }

    /** Writes a message. The caller must hold the exclusive right to write, and this method releases that right. */
    private void write(byte[] message) {
        PeerSocket connection = null;
        try {
            connection = connection();
            connection.out().write(message);
        } catch (IOException | RuntimeException | Error e) {
            LOG.trace("a message to {} is dropped", address, e);
            if (connection == null) {
                connectFailed();
            } else {
                drop(connection);
            }
        } finally {
            synchronized (this) {
                writing = false;
                if (!queue.isEmpty()) {
                    notifyAll();
                }
            }
        }
    }

    private PeerSocket connection() throws IOException {
        synchronized (this) {
            if (!connections.isEmpty()) {
                return connections.get(0);
            }
        }
        PeerSocket opened = handshakes.connect(new InetSocketAddress(address.getIpAddress(), address.getPort()));
        try {
            add(opened);
            threads.thread("receive", () -> read(opened)).start();
        } catch (IOException | RuntimeException | Error e) {
            drop(opened);
            throw e;
        }
        return opened;
    }

    private synchronized void connectFailed() {
        if (connections.isEmpty()) {
            failed = true;
            queue.clear();
            queuedBytes = 0;
        }
    }

    private synchronized void add(PeerSocket connection) throws IOException {
        if (closed) {
            throw new IOException("the transport no longer uses the address " + address);
        }
        connection.socket().setSoTimeout(0);
        connection.socket().setKeepAlive(true);
        connections.add(connection);
        failed = false;
        heardNanos = System.nanoTime();
    }

    /** Takes over a connection that the peer has opened, and reads messages until the connection ends. */
    void serve(PeerSocket connection) {
        try {
            add(connection);
        } catch (IOException e) {
            LOG.debug("a connection from {} is closed", address, e);
            return;
        }
        read(connection);
    }

    private void read(PeerSocket connection) {
        try {
            DataInputStream in = new DataInputStream(new BufferedInputStream(connection.in(), BUFFER_BYTES));
            byte[] buffer = new byte[BUFFER_BYTES];
            while (true) {
                int length = in.readInt();
                if (length <= 0 || length > MAX_MESSAGE_BYTES) {
                    throw new IOException("the peer has sent an invalid length; it may run another replication engine");
                }
                byte[] message = length <= buffer.length ? buffer : new byte[length];
                in.readFully(message, 0, length);
                heardNanos = System.nanoTime();
                transport.received(address, message, length);
            }
        } catch (IOException | RuntimeException | Error e) {
            LOG.debug("the connection to {} has ended: {}", address, e.toString());
        } finally {
            drop(connection);
            transport.connectionLost(address);
        }
    }

    private synchronized void drop(PeerSocket connection) {
        connections.remove(connection);
        Util.close(connection);
    }

    /** Closes the current connections. The next message opens a new connection. */
    synchronized void disconnect() {
        List.copyOf(connections).forEach(this::drop);
    }

    synchronized void close() {
        closed = true;
        queue.clear();
        disconnect();
        notifyAll();
    }

    @Override
    public synchronized String toString() {
        return address + ": " + connections.size() + " connections, " + queuedBytes + " bytes queued";
    }
}
