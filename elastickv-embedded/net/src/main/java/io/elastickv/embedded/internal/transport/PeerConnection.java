package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.handshake.PeerSocket;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import org.jgroups.Address;
import org.jgroups.Version;
import org.jgroups.blocks.cs.TcpConnection;
import org.jgroups.blocks.cs.TcpServer;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * A JGroups connection over a socket that has completed Elastickv's handshake. This kind of connection is called the
 * bulk connection, because it carries the large messages.
 */
final class PeerConnection extends TcpConnection {
    /**
     * The JGroups version that is announced to peers, regardless of the version that Elastickv bundles. A fixed value
     * is used because standard JGroups closes a connection from another minor version.
     *
     * <p>This class never checks the peer's version. A peer with an incompatible JGroups version cannot join the
     * JGroups view, but can still exchange Elastickv's own messages with this node.
     */
    private static final short STATED_VERSION = Version.encode(5, 5, 7);

    private PeerConnection(PeerSocket socket, TcpServer server) throws Exception {
        super(socket.socket(), server);
        in = createDataInputStream(socket.in());
        out = createDataOutputStream(socket.out());
        use_lock_to_send = server.useLockToSend();
    }

    /** Creates an outgoing connection, and sends this node's listening address to the peer. */
    static PeerConnection outgoing(PeerSocket socket, TcpServer server, IpAddress peer) throws Exception {
        PeerConnection connection = new PeerConnection(socket, server);
        connection.peer_addr = peer;
        connection.out.write(cookie);
        connection.out.writeShort(STATED_VERSION);
        connection.out.writeShort(server.localAddress().serializedSize());
        server.localAddress().writeTo(connection.out);
        connection.out.flush();
        socket.socket().setSoTimeout(0);
        return connection;
    }

    /**
     * Creates an incoming connection, and reads the peer's listening address. {@code first} holds the bytes that were
     * already read after the handshake.
     */
    static PeerConnection incoming(PeerSocket socket, TcpServer server, byte[] first) throws Exception {
        if (!Arrays.equals(first, cookie)) {
            throw new IOException("the peer sent an unknown greeting after the handshake");
        }
        PeerConnection connection = new PeerConnection(socket, server);
        connection.in.skipNBytes(2 * Short.BYTES);
        connection.peer_addr = readAddress(socket, connection.in);
        socket.socket().setSoTimeout(0);
        return connection;
    }

    /**
     * Reads the address on which the peer listens. With TLS, the address must equal the address for which the peer's
     * certificate was verified.
     */
    public static IpAddress readAddress(PeerSocket socket, DataInputStream in) throws IOException {
        IpAddress peer = new IpAddress();
        peer.readFrom(in);
        if (socket.tls() != null && !peer.equals(new IpAddress(socket.peer().address()))) {
            throw new IOException("the peer has announced the address "
                    + socket.peer().address() + " in the handshake, but now reports the address " + peer);
        }
        return peer;
    }

    /**
     * Returns null, because the peer's address cannot be read yet. The superclass calls this method from its
     * constructor, before this class has installed the streams of the {@link PeerSocket}.
     */
    @Override
    protected @Nullable Address readPeerAddress(Socket socket) {
        return null;
    }
}
