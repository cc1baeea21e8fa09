package io.elastickv.embedded.internal.handshake;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.tls.PeerCertificates;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import io.elastickv.embedded.internal.tls.TlsSession;
import io.elastickv.embedded.internal.tls.TlsStreams;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and accepts a node's connections. Every connection starts with these steps:
 *
 * <ul>
 *   <li>Both ends send an {@link Announcement}, which describes the sender.
 *   <li>If both ends use TLS, the TLS handshake follows.
 *   <li>After a TLS handshake, each end sends a string with its verdict on the other end's certificate. An empty string
 *       accepts the certificate, and any other string is the reason for a rejection.
 * </ul>
 *
 * <p>A rejection closes only the connection, so an unauthenticated peer cannot stop a node that requires TLS (see
 * {@link #onOutdated}). This class is thread-safe, and its methods block.
 */
public final class Handshakes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Handshakes.class);

    /** The cookie "bela", with which unmodified JGroups, and thus release 0.0.1, begins a connection. */
    private static final int RELEASE_001_MAGIC = 0x62656c61;

    private static final int ANNOUNCEMENT_MILLIS = 2_000;

    /**
     * The read timeout of the TLS handshake. A new JVM with a small CPU quota needs seconds for its first signatures.
     */
    private static final int TLS_MILLIS = 10_000;

    private final Supplier<Announcement> self;
    private final @Nullable TlsPolicy policy;
    private final int connectMillis;
    private final IntSupplier announcementMillis;
    private final Refusals refusals = new Refusals();
    private final Set<Socket> opening = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;
    private volatile Consumer<String> outdated = reason -> {};

    /**
     * Creates the handshake logic of one node.
     *
     * @param policy the TLS settings, or null for plain text
     */
    public Handshakes(Supplier<Announcement> self, @Nullable TlsPolicy policy, int connectMillis) {
        this(self, policy, connectMillis, new Slowdown());
    }

    /** Creates the handshake logic of a node that waits longer for its peers while the node itself is slow. */
    public Handshakes(Supplier<Announcement> self, @Nullable TlsPolicy policy, int connectMillis, Slowdown slowdown) {
        this(self, policy, connectMillis, () -> (int) slowdown.stretch(ANNOUNCEMENT_MILLIS));
    }

    /** Lets a test choose how long each end waits for the other end's announcement. */
    Handshakes(
            Supplier<Announcement> self,
            @Nullable TlsPolicy policy,
            int connectMillis,
            IntSupplier announcementMillis) {
        this.announcementMillis = announcementMillis;
        this.self = self;
        this.policy = policy;
        this.connectMillis = connectMillis;
    }

    /** Connects to an address and performs the handshake with the node that listens there. */
    public PeerSocket connect(InetSocketAddress to) throws IOException {
        Announcement own = self.get();
        try {
            return open(to, socket -> agree(socket, own, exchange(socket, own), to));
        } catch (HungUpException e) {
            Announcement peer = Announcement.ofRelease001(to);
            if (own.active() > ClusterVersion.FIRST) {
                throw e;
            }
            return own.conflictWith(peer) == null ? open(to, socket -> plain(socket, peer)) : connectAgain(to, own);
        }
    }

    /**
     * Connects a second time after the peer has closed the first connection without a reply. If the peer was stopping,
     * it no longer listens, and the caller learns at once that the peer is gone.
     *
     * <p>A second connection that ends in the same way reveals nothing about the peer. A node of release 0.0.1 behaves
     * like that, but so does a proxy in front of a node that is down.
     */
    private PeerSocket connectAgain(InetSocketAddress to, Announcement own) throws IOException {
        try {
            return open(to, socket -> agree(socket, own, exchange(socket, own), to));
        } catch (HungUpException e) {
            throw refusals.addSilent(own.node(), to);
        }
    }

    private interface Opening {
        PeerSocket run(Socket socket) throws IOException;
    }

    private PeerSocket open(InetSocketAddress to, Opening handshake) throws IOException {
        Socket socket = SocketChannel.open().socket();
        try {
            opening.add(socket);
            if (closed) {
                throw new SocketException("the node is closed");
            }
            socket.connect(to, connectMillis);
            if (to.equals(socket.getLocalSocketAddress())) {
                throw new ConnectException(
                        "Connection refused: no process listens on the port, and the operating system connected"
                                + " the socket to itself");
            }
            prepare(socket);
            return handshake.run(socket);
        } catch (IOException | RuntimeException | Error e) {
            socket.close();
            throw e;
        } finally {
            opening.remove(socket);
        }
    }

    private void prepare(Socket socket) throws SocketException {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(announcementMillis.getAsInt());
    }

    /**
     * Thrown when the peer closes the connection without a reply. A node of release 0.0.1 does so because it does not
     * recognize the first message of the handshake, the {@link Announcement}.
     */
    private static final class HungUpException extends IOException {
        private static final long serialVersionUID = 1L;

        HungUpException(IOException cause) {
            super("the peer closed the connection without a reply", cause);
        }
    }

    private static Announcement exchange(Socket socket, Announcement own) throws IOException {
        socket.getOutputStream().write(own.encode());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        try {
            if (in.readInt() != Announcement.MAGIC) {
                throw new IOException("the reply does not begin with the handshake of Elastickv");
            }
        } catch (EOFException | SocketException e) {
            throw new HungUpException(e);
        }
        return Announcement.read(in);
    }

    /** Performs the handshake on an accepted connection. The caller must close the socket if this method throws. */
    public PeerSocket accept(Socket socket) throws IOException {
        prepare(socket);
        Announcement own = self.get();
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int magic = in.readInt();
        if (magic == RELEASE_001_MAGIC) {
            Announcement peer = Announcement.ofRelease001(new InetSocketAddress(socket.getInetAddress(), 0));
            String conflict = own.conflictWith(peer);
            if (conflict != null) {
                throw refusals.addPlainJGroups(own.node(), peer.address(), conflict);
            }
            InputStream again = new ByteArrayInputStream(ByteWriter.encode(out -> out.putInt(magic)));
            return new PeerSocket(socket, peer, new SequenceInputStream(again, in), socket.getOutputStream(), null);
        }
        if (magic != Announcement.MAGIC) {
            throw new IOException("the connection does not begin with the handshake of Elastickv");
        }
        Announcement peer = Announcement.read(in);
        socket.getOutputStream().write(own.encode());
        return agree(socket, own, peer, null);
    }

    /**
     * Checks that the nodes are compatible, and starts TLS if both nodes use it.
     *
     * @param dialed the address that this node connected to, or null if this node accepted the connection
     */
    private PeerSocket agree(Socket socket, Announcement own, Announcement peer, @Nullable InetSocketAddress dialed)
            throws IOException {
        String conflict = own.conflictWith(peer);
        TlsPolicy tls = peer.encryption() == Announcement.Encryption.NONE ? null : policy;
        // An outdated node may end, so it must first authenticate its peer. Releases up to 0.3.0 hang up before that.
        boolean authenticates = tls != null && Math.min(own.understood(), peer.understood()) > ClusterVersion.FOURTH;
        if (conflict != null) {
            if (tls != null && authenticates) {
                secure(socket, tls, peer, dialed);
            }
            HandshakeRefusedException refusal = refusal(peer, conflict);
            if (dialed != null
                    && own.understood() < peer.active()
                    && (authenticates || own.encryption() != Announcement.Encryption.REQUIRED)) {
                outdated.accept(String.valueOf(refusal.getMessage()));
            }
            throw refusal;
        }
        PeerSocket agreed = tls == null ? plain(socket, peer) : secure(socket, tls, peer, dialed);
        refusals.accepted(peer);
        return agreed;
    }

    private static PeerSocket plain(Socket socket, Announcement peer) throws IOException {
        return new PeerSocket(socket, peer, socket.getInputStream(), socket.getOutputStream(), null);
    }

    private PeerSocket secure(Socket socket, TlsPolicy tls, Announcement peer, @Nullable InetSocketAddress dialed)
            throws IOException {
        socket.setSoTimeout(TLS_MILLIS);
        TlsSession session;
        try {
            session = new TlsSession(tls.contexts().get(), dialed != null);
        } catch (SSLException | RuntimeException e) {
            throw refusal(peer, "this node has no SSLContext for TLS 1.3: " + e);
        }
        TlsStreams streams = new TlsStreams(session, socket.getInputStream(), socket.getOutputStream());
        try {
            streams.handshake();
            InetAddress address = (dialed == null ? peer.address() : dialed).getAddress();
            String objection = PeerCertificates.objection(session, tls.requiredName(), peer.host(), address);
            new DataOutputStream(streams.output()).writeUTF(objection == null ? "" : objection);
            String answer = new DataInputStream(streams.input()).readUTF();
            refuseIf(objection, peer);
            refuseIf(answer.isEmpty() ? null : "it refuses this node because " + answer, peer);
        } catch (SSLException e) {
            HandshakeRefusedException refusal = refusal(peer, PeerCertificates.explain(e, session));
            drain(socket);
            throw refusal;
        }
        return new PeerSocket(socket, peer, streams.input(), streams.output(), session);
    }

    /**
     * Discards the remaining input. Closing a socket with unread data resets the connection, and the peer might then
     * miss the TLS alert.
     */
    private static void drain(Socket socket) {
        try {
            socket.shutdownOutput();
            socket.setSoTimeout(ANNOUNCEMENT_MILLIS);
            socket.getInputStream().readNBytes(4 * TlsSession.MAX_RECORD_BYTES);
        } catch (IOException e) {
            LOG.debug("a refused connection ended with an error", e);
        }
    }

    private void refuseIf(@Nullable String why, Announcement peer) throws HandshakeRefusedException {
        if (why != null) {
            throw refusal(peer, why);
        }
    }

    private HandshakeRefusedException refusal(Announcement peer, String why) {
        return refusals.add(self.get().node(), peer, why);
    }

    /**
     * Sets the listener for refusals because this library is too old for the peer's cluster. Only peers that this node
     * has dialed count, and only authenticated ones if this node requires TLS.
     */
    public void onOutdated(Consumer<String> listener) {
        outdated = listener;
    }

    /** Returns the reasons for the connections that either end rejected recently. */
    public List<String> refusals() {
        return refusals.recent();
    }

    /** Aborts the connection attempts in progress, which unblocks their threads. */
    @Override
    public void close() {
        closed = true;
        for (Socket socket : opening) {
            try {
                socket.close();
            } catch (IOException e) {
                LOG.debug("a connection ended with an error", e);
            }
        }
    }
}
