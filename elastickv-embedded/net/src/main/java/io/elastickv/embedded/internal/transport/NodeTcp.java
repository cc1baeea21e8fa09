package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.handshake.Handshakes;
import io.elastickv.embedded.internal.handshake.PeerSocket;
import java.io.DataInput;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jgroups.Address;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.blocks.cs.TcpServer;
import org.jgroups.logging.Log;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Bits;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * JGroups' TCP transport, which provides the bulk connections that carry large messages. It differs from the standard
 * transport in five ways (docs/adr/0010):
 *
 * <ul>
 *   <li>Each connection starts with Elastickv's own handshake; see {@link Handshakes}.
 *   <li>A client that connects but does not identify itself does not block other connections; see {@link Acceptor}.
 *   <li>On the same port, a peer can open a second connection for small messages, which an event loop reads and writes
 *       directly; see {@link Wire}.
 *   <li>A received message that starts with {@link Frames#MAGIC} is a frame. The connection's reader thread passes it
 *       directly to the {@link FrameReceiver}, bypassing JGroups' protocol stack.
 *   <li>No JGroups thread writes to a socket. JGroups' messages go through the peer's send queue, like Elastickv's own
 *       messages. A peer that has stopped reading therefore blocks only the sender thread for that peer. In the
 *       standard transport, one such peer delays the heartbeats to all members, because the calling thread writes a
 *       multicast to each member in turn.
 * </ul>
 */
public final class NodeTcp extends TCP {
    /**
     * The size limit for received messages. JGroups fragments its messages at 60 KB, so a much larger size is invalid.
     */
    private static final int MAX_JGROUPS_MESSAGE_BYTES = 8 << 20;

    private final FrameReceiver frames;
    private final Handshakes handshakes;

    /**
     * One lock per peer. This node and a peer may connect to each other at the same time. The lock is held while this
     * node decides which of the two connections to keep. The lock is not held while a connection is being opened.
     */
    private final Map<Address, Object> locks = new ConcurrentHashMap<>();

    private final ThreadLocal<byte[]> readBuffers = ThreadLocal.withInitial(() -> new byte[16 << 10]);

    public NodeTcp(FrameReceiver frames, Handshakes handshakes) {
        this.handshakes = handshakes;
        this.frames = frames;
    }

    @Override
    public DiagnosticsHandler createDiagnosticsHandler() {
        return super.createDiagnosticsHandler().setEnabled(false);
    }

    @Override
    public String getName() {
        return "TCP";
    }

    /**
     * Makes each incoming connection run its handshake on a separate thread. Must be called before this transport
     * starts.
     */
    void acceptWith(TransportThreads threads) {
        setSocketFactory(Acceptor.factory(this::acceptConnection, threads));
    }

    /** Runs the handshake of an incoming connection, and then registers the connection or closes it. */
    private void acceptConnection(Socket socket) {
        TcpServer server = srv;
        try {
            PeerSocket accepted = handshakes.accept(socket);
            byte[] first = accepted.in().readNBytes(Wires.GREETING_BYTES);
            if (Wires.isGreeting(first)) {
                frames.greeted(accepted);
                return;
            }
            Connection connection = PeerConnection.incoming(accepted, server, first);
            Address peer = connection.peerAddress();
            synchronized (lockOf(peer)) {
                server.handleIncomingConnection(peer, connection);
            }
            if (!server.running()) {
                // The connection was registered after the transport had stopped and closed all connections.
                closeAbruptly(connection);
                server.removeConnectionIfPresent(peer, connection);
            }
        } catch (Exception | Error e) {
            log.debug("%s: closes a connection of %s: %s", server.localAddress(), socket.getRemoteSocketAddress(), e);
            Util.close(socket);
        }
    }

    private Object lockOf(Address peer) {
        return locks.computeIfAbsent(peer, any -> new Object());
    }

    // The following methods are called by the sender threads.

    /**
     * Returns the connection that carries large messages to a peer. If there is none, blocks while establishing one.
     */
    Connection connect(IpAddress to) throws Exception {
        if (srv == null || !srv.running()) {
            throw new IOException("the transport is not running");
        }
        Connection existing = existing(to);
        Connection connection = existing != null ? existing : open(to);
        if (!srv.running()) {
            // The transport stopped and closed all connections before this one was registered, so close it here.
            drop(to, connection);
            throw new IOException("the transport is not running");
        }
        return connection;
    }

    private @Nullable Connection existing(IpAddress peer) {
        AtomicReference<@Nullable Connection> found = new AtomicReference<>();
        srv.forAllConnections((address, connection) -> {
            if (address.equals(peer) && !connection.isClosed()) {
                found.set(connection);
            }
        });
        return found.get();
    }

    private Connection open(IpAddress to) throws Exception {
        PeerSocket socket = handshake(to);
        try {
            synchronized (lockOf(to)) {
                Connection meanwhile = existing(to);
                if (meanwhile != null) {
                    socket.close();
                    return meanwhile;
                }
                Connection connection = PeerConnection.outgoing(socket, srv, to);
                srv.replaceConnection(to, connection);
                connection.start();
                return connection;
            }
        } catch (Exception | Error e) {
            Util.close(socket);
            throw e;
        }
    }

    /** Opens a socket and runs the handshake, without registering the connection with JGroups. Blocks. */
    public PeerSocket handshake(IpAddress to) throws IOException {
        return handshakes.connect(new InetSocketAddress(to.getIpAddress(), to.getPort()));
    }

    /** Releases the state kept for a peer with which no more connections are expected. */
    void forget(IpAddress peer) {
        locks.remove(peer);
    }

    public boolean isSelf(Address address) {
        return srv != null && address.equals(srv.localAddress());
    }

    /** Writes a frame or a JGroups message. Blocks while the peer is not reading. */
    void transmit(IpAddress to, Connection connection, byte[] data, int length) throws Exception {
        try {
            connection.send(data, 0, length);
        } catch (Exception e) {
            drop(to, connection);
            throw e;
        }
    }

    /** Delivers a frame to the local node. */
    void loopback(byte[] data, int length) {
        frames.frame((IpAddress) srv.localAddress(), data, length);
    }

    private void drop(IpAddress peer, Connection connection) {
        closeAbruptly(connection);
        srv.removeConnectionIfPresent(peer, connection);
    }

    /** Closes the bulk connection to a peer abruptly. This also releases a thread that is blocked writing to it. */
    void dropConnection(IpAddress peer) {
        if (srv != null) {
            srv.forAllConnections((address, connection) -> {
                if (address.equals(peer)) {
                    drop(peer, connection);
                }
            });
        }
    }

    private static void closeAbruptly(Connection connection) {
        try {
            connection.close(false);
        } catch (IOException e) {
            // The connection is closed despite the exception.
        }
    }

    // The following methods are called by JGroups.

    @Override
    public void send(Address dest, byte[] data, int offset, int length) throws Exception {
        if (dest instanceof IpAddress to) {
            frames.sendJGroups(to, data, offset, length);
        }
    }

    /**
     * Does nothing, so that all connections stay open when the JGroups view (its member list) changes. The standard
     * method closes the connections to nodes outside the view, which would cause two problems:
     *
     * <ul>
     *   <li>Elastickv also exchanges messages with nodes outside the view.
     *   <li>JGroups sends a final message before it closes a connection. If the peer has stopped reading, that write
     *       would block the thread that updates the member list.
     * </ul>
     */
    @Override
    public void retainAll(Collection<Address> members) {}

    @Override
    protected void handleDisconnect() {
        // Close the connections abruptly, because JGroups' standard close sends a final message and would block on a
        // peer that is not reading. The peers have already been notified of the shutdown.
        if (srv != null) {
            srv.forAllConnections((address, connection) -> closeAbruptly(connection));
        }
        super.handleDisconnect();
    }

    @Override
    public void start() throws Exception {
        super.start();
        // JGroups' server registers itself as a connection listener. Remove that listener. When a peer closes a
        // connection, the listener would try to send a final message on the closed connection and log the failure as an
        // error.
        srv.removeConnectionListener(srv);
        srv.log(quiet(log));
    }

    /**
     * Returns a log that lowers errors and warnings to DEBUG. Closed connections are routine, and the failure detector
     * reports unreachable peers.
     */
    private static Log quiet(Log log) {
        return (Log) Proxy.newProxyInstance(
                Log.class.getClassLoader(), new Class<?>[] {Log.class}, (proxy, method, args) -> {
                    boolean loud =
                            method.getName().equals("error") || method.getName().equals("warn");
                    Method called = loud ? Log.class.getMethod("debug", method.getParameterTypes()) : method;
                    return called.invoke(log, args);
                });
    }

    @Override
    public void connectionClosed(Connection conn) {
        super.connectionClosed(conn);
        if (conn.peerAddress() instanceof IpAddress peer) {
            drop(peer, conn);
            frames.connectionClosed(peer, conn);
        }
    }

    @Override
    public void receive(Address sender, DataInput in, int length) throws Exception {
        int max = MAX_JGROUPS_MESSAGE_BYTES;
        if (length < 0 || length > max) {
            throw new IOException("a message from " + sender + " claims to have " + length + " bytes; at most " + max
                    + " are accepted: closing the connection");
        }
        short magic = 0;
        int done = 0;
        if (length >= Short.BYTES) {
            magic = in.readShort();
            done = Short.BYTES;
        }
        boolean ours = magic == Frames.MAGIC;
        if (ours && length > Frames.MAX_FRAME_BYTES) {
            throw new IOException("a frame from " + sender + " claims to have " + length + " bytes; at most "
                    + Frames.MAX_FRAME_BYTES + " are accepted: closing the connection");
        }
        byte[] data = ours ? readBuffer(length) : new byte[length];
        if (done > 0) {
            Bits.writeShort(magic, data, 0);
        }
        in.readFully(data, done, length - done);
        dispatch(sender, data, 0, length, ours);
    }

    @Override
    public void receive(Address sender, byte[] data, int offset, int length) {
        boolean ours = length >= Short.BYTES && Bits.readShort(data, offset) == Frames.MAGIC;
        if (ours && offset != 0) {
            byte[] moved = readBuffer(length);
            System.arraycopy(data, offset, moved, 0, length);
            dispatch(sender, moved, 0, length, true);
        } else {
            dispatch(sender, data, offset, length, ours);
        }
    }

    private void dispatch(Address sender, byte[] data, int offset, int length, boolean ours) {
        if (!(sender instanceof IpAddress from) || !frames.accepts(from)) {
            return;
        }
        if (ours) {
            frames.frame(from, data, length);
        } else {
            frames.heard(from);
            super.receive(sender, data, offset, length);
        }
    }

    private byte[] readBuffer(int length) {
        byte[] buffer = readBuffers.get();
        if (buffer.length < length) {
            buffer = new byte[Math.max(length, 2 * buffer.length)];
            readBuffers.set(buffer);
        }
        return buffer;
    }
}
