package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.handshake.Handshakes;
import io.elastickv.embedded.internal.handshake.PeerSocket;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jgroups.util.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server socket of {@link PeerTcp}. Each handshake has its own thread, so a silent client delays no peer. */
final class PeerAcceptor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAcceptor.class);

    /**
     * The maximum number of unfinished handshakes. If there are more, the oldest handshake is aborted. Real peers are
     * hardly affected, because they finish their handshakes within moments.
     */
    private static final int MAX_UNIDENTIFIED = 64;

    private static final long ERROR_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ServerSocket server;
    private final Handshakes handshakes;
    private final ChannelThreads threads;
    private final Deque<Socket> unidentified = new ArrayDeque<>();

    /**
     * Binds the socket.
     *
     * @throws IllegalStateException if the address cannot be used
     */
    PeerAcceptor(PeerAddress address, InetAddress host, Handshakes handshakes, ChannelThreads threads)
            throws IOException {
        this.handshakes = handshakes;
        this.threads = threads;
        this.server = new ServerSocket();
        try {
            server.bind(new InetSocketAddress(host, address.port()));
        } catch (IOException e) {
            server.close();
            boolean local = host.isAnyLocalAddress()
                    || host.isLoopbackAddress()
                    || NetworkInterface.getByInetAddress(host) != null;
            String reason = local
                    ? "the port is in use, or this process is not allowed to use it. Stop the process that uses the"
                            + " port (is a node still running?) or choose another port"
                    : "this machine has no such address. Set the node's address to one of this machine's interfaces."
                            + " If the node is behind NAT, set bindAddress to a local interface instead";
            throw new IllegalStateException("cannot listen on " + address + ": " + reason, e);
        }
    }

    int port() {
        return server.getLocalPort();
    }

    /**
     * Starts accepting connections. After a connection's handshake, {@code reader} is called with the connection on the
     * handshake's thread. The reader may keep using that thread.
     */
    void start(Consumer<PeerSocket> reader) {
        threads.thread("accept", () -> accept(reader)).start();
    }

    private void accept(Consumer<PeerSocket> reader) {
        boolean failing = false;
        while (!server.isClosed()) {
            try {
                Socket socket = server.accept();
                handshakeStarted(socket);
                threads.thread("receive", () -> identify(socket, reader)).start();
                failing = false;
            } catch (IOException | RuntimeException | Error e) {
                if (server.isClosed()) {
                    return;
                }
                if (!failing) {
                    LOG.warn(
                            "cannot accept a connection at {}; retrying. Check the limits on open files and threads.",
                            server.getLocalSocketAddress(),
                            e);
                }
                failing = true;
                LockSupport.parkNanos(ERROR_PAUSE_NANOS);
            }
        }
    }

    private synchronized void handshakeStarted(Socket socket) {
        unidentified.addLast(socket);
        if (unidentified.size() > MAX_UNIDENTIFIED || server.isClosed()) {
            Util.close(unidentified.removeFirst());
        }
    }

    private synchronized void handshakeEnded(Socket socket) {
        unidentified.remove(socket);
    }

    private void identify(Socket socket, Consumer<PeerSocket> reader) {
        try (socket) {
            PeerSocket peer;
            try {
                peer = handshakes.accept(socket);
            } finally {
                handshakeEnded(socket);
            }
            reader.accept(peer);
        } catch (IOException | RuntimeException e) {
            LOG.debug("the connection from {} is closed", socket.getRemoteSocketAddress(), e);
        }
    }

    @Override
    public synchronized void close() {
        Util.close(server);
        while (!unidentified.isEmpty()) {
            Util.close(unidentified.removeFirst());
        }
    }
}
