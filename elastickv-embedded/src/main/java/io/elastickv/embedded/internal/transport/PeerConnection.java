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

/** A connection of JGroups over a socket whose handshake is done. */
final class PeerConnection extends TcpConnection {
    /**
     * What is said whatever JGroups is built in, and never checked. Stock JGroups closes connections of another minor
     * version; here such a peer only stays out of the view, which frames do not need.
     */
    private static final short STATED_VERSION = Version.encode(5, 5, 7);

    private PeerConnection(PeerSocket socket, TcpServer server) throws Exception {
        super(socket.socket(), server);
        in = createDataInputStream(socket.in());
        out = createDataOutputStream(socket.out());
        use_lock_to_send = server.useLockToSend();
    }

    /** Tells the peer where this node listens. */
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

    /** Reads where the peer listens; {@code first} is what was read of that already. */
    static PeerConnection incoming(PeerSocket socket, TcpServer server, byte[] first) throws Exception {
        if (!Arrays.equals(first, cookie)) {
            throw new IOException("nothing that is known follows the handshake");
        }
        PeerConnection connection = new PeerConnection(socket, server);
        connection.in.skipNBytes(2 * Short.BYTES);
        connection.peer_addr = readAddress(socket, connection.in);
        socket.socket().setSoTimeout(0);
        return connection;
    }

    /** Where the peer listens; with TLS that has to be what its certificate was checked for. */
    static IpAddress readAddress(PeerSocket socket, DataInputStream in) throws IOException {
        IpAddress peer = new IpAddress();
        peer.readFrom(in);
        if (socket.tls() != null && !peer.equals(new IpAddress(socket.peer().address()))) {
            throw new IOException("the peer has announced " + socket.peer().address() + ", and now says " + peer);
        }
        return peer;
    }

    /** The superclass asks in its constructor, before the streams are the right ones. */
    @Override
    protected @Nullable Address readPeerAddress(Socket socket) {
        return null;
    }
}
