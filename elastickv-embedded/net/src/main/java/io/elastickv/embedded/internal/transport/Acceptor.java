package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.OncePerInterval;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jgroups.util.DefaultSocketFactory;
import org.jgroups.util.SocketFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server socket of a node. This class runs the handshake of each incoming connection on a separate thread, so that
 * JGroups' acceptor thread only accepts connections.
 *
 * <p>Standard JGroups reads the peer's identity from each connection before it accepts the next connection. A client
 * that connects and sends nothing would then block all other incoming connections for a second. Port scanners and the
 * health checks of load balancers are such clients.
 *
 * <p>A real peer identifies itself immediately after connecting. If too many connections are still unidentified, the
 * oldest unidentified connection is closed.
 */
final class Acceptor extends ServerSocket {
    private static final Logger log = LoggerFactory.getLogger(Acceptor.class);

    /**
     * The maximum number of handshakes that may be in progress at once. Real peers do not reach this limit. A handshake
     * takes only a few milliseconds, and far fewer peers than this connect within so short a time.
     */
    private static final int MAX_UNIDENTIFIED = 64;

    private static final long ERROR_PAUSE_NANOS = 100_000_000L;

    private final Consumer<Socket> handshake;
    private final TransportThreads threads;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));
    private final int maxUnidentified;
    private final Deque<Socket> unidentified = new ArrayDeque<>();

    /**
     * The socket that actually listens. It belongs to an NIO channel, so the accepted sockets have NIO channels too. An
     * event loop needs such a channel to read and write a connection without blocking (see {@link Wire}).
     */
    private final ServerSocket listening;

    /**
     * Creates an unbound acceptor.
     *
     * @param handshake identifies the peer and then takes over the connection or closes it; may block until the socket
     *     is closed
     * @param maxUnidentified the maximum number of connections whose peer has not identified itself yet
     */
    Acceptor(Consumer<Socket> handshake, TransportThreads threads, int maxUnidentified) throws IOException {
        this.handshake = handshake;
        this.threads = threads;
        this.maxUnidentified = maxUnidentified;
        this.listening = ServerSocketChannel.open().socket();
    }

    /** Returns a socket factory that makes a JGroups transport listen with an acceptor. */
    static SocketFactory factory(Consumer<Socket> handshake, TransportThreads threads) {
        return new DefaultSocketFactory() {
            @Override
            public ServerSocket createServerSocket(String serviceName) throws IOException {
                return new Acceptor(handshake, threads, MAX_UNIDENTIFIED);
            }
        };
    }

    /**
     * Accepts connections until the socket is closed, and then throws. This method never returns normally, so JGroups'
     * acceptor thread does nothing else.
     */
    @Override
    public Socket accept() throws IOException {
        while (true) {
            Socket socket = null;
            try {
                socket = listening.accept();
                Socket accepted = socket;
                Thread thread = threads.thread("handshake", () -> runHandshake(accepted));
                handshakeStarted(accepted);
                thread.start();
            } catch (IOException | RuntimeException | Error e) {
                if (socket != null) {
                    handshakeEnded(socket);
                    close(socket);
                }
                if (isClosed()) {
                    throw new SocketException("the node does not listen any more");
                }
                // The error may be temporary, for example a lack of file descriptors or threads, so pause and try
                // again.
                if (warnings.tryAcquire(System.nanoTime())) {
                    log.warn(
                            "cannot accept a connection at {}; retrying. Check the limits on open files and threads.",
                            getLocalSocketAddress(),
                            e);
                }
                LockSupport.parkNanos(ERROR_PAUSE_NANOS);
            }
        }
    }

    private void runHandshake(Socket socket) {
        try {
            handshake.accept(socket);
        } finally {
            handshakeEnded(socket);
        }
    }

    private void handshakeStarted(Socket socket) {
        Socket oldest = null;
        synchronized (unidentified) {
            unidentified.addLast(socket);
            if (unidentified.size() > maxUnidentified) {
                oldest = unidentified.removeFirst();
            }
        }
        if (oldest != null) {
            close(oldest);
        }
    }

    private void handshakeEnded(Socket socket) {
        synchronized (unidentified) {
            unidentified.remove(socket);
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
        List<Socket> left;
        synchronized (unidentified) {
            left = List.copyOf(unidentified);
        }
        left.forEach(Acceptor::close);
    }

    // The remaining methods are those that JGroups calls on a server socket.

    @Override
    public void bind(SocketAddress address) throws IOException {
        listening.bind(address);
    }

    @Override
    public void bind(SocketAddress address, int backlog) throws IOException {
        listening.bind(address, backlog);
    }

    @Override
    public boolean isBound() {
        return listening.isBound();
    }

    @Override
    public boolean isClosed() {
        return listening.isClosed();
    }

    @Override
    public InetAddress getInetAddress() {
        return listening.getInetAddress();
    }

    @Override
    public int getLocalPort() {
        return listening.getLocalPort();
    }

    @Override
    public SocketAddress getLocalSocketAddress() {
        return listening.getLocalSocketAddress();
    }

    @Override
    public void setReuseAddress(boolean on) throws SocketException {
        listening.setReuseAddress(on);
    }

    @Override
    public synchronized void setReceiveBufferSize(int size) throws SocketException {
        listening.setReceiveBufferSize(size);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            log.debug("a connection ended with an error", e);
        }
    }
}
