package io.elastickv.embedded.internal.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.channels.ServerSocketChannel;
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
 * The socket that a node listens on. JGroups' acceptor thread reads the first bytes of each connection, in which a peer
 * says who it is, before it takes the next one; so whoever connects and says nothing, such as a port scan or the health
 * check of a load balancer, would keep everybody else out for a second. Here that thread only accepts, and each
 * connection introduces itself on a thread of its own.
 *
 * <p>A peer does that at once. When too many have not, the one that has been silent for longest is closed.
 */
final class Doorkeeper extends ServerSocket {
    private static final Logger log = LoggerFactory.getLogger(Doorkeeper.class);

    /** More than there are peers that connect within the same few milliseconds. */
    private static final int MAX_SILENT = 64;

    private static final long ERROR_PAUSE_NANOS = 100_000_000L;

    private final Consumer<Socket> introduction;
    private final TransportThreads threads;
    private final int maxSilent;
    private final Deque<Socket> silent = new ArrayDeque<>();

    /** What really listens: only the sockets that it accepts have channels, which a {@link Wire} needs. */
    private final ServerSocket listening;

    /**
     * Not bound yet.
     *
     * @param introduction finds out who is there and takes the connection, or closes it; may block until the socket is
     *     closed
     * @param maxSilent how many may be finding that out at the same time
     */
    Doorkeeper(Consumer<Socket> introduction, TransportThreads threads, int maxSilent) throws IOException {
        this.introduction = introduction;
        this.threads = threads;
        this.maxSilent = maxSilent;
        this.listening = ServerSocketChannel.open().socket();
    }

    /** Makes a transport listen on one. */
    static SocketFactory factory(Consumer<Socket> introduction, TransportThreads threads) {
        return new DefaultSocketFactory() {
            @Override
            public ServerSocket createServerSocket(String serviceName) throws IOException {
                return new Doorkeeper(introduction, threads, MAX_SILENT);
            }
        };
    }

    /** Accepts until the socket is closed, and never returns: JGroups' acceptor thread does nothing else. */
    @Override
    public Socket accept() throws IOException {
        while (true) {
            Socket socket = null;
            try {
                socket = listening.accept();
                Socket accepted = socket;
                Thread thread = threads.thread("introduce", () -> introduce(accepted));
                expect(accepted);
                thread.start();
            } catch (IOException | RuntimeException | Error e) {
                if (socket != null) {
                    introduced(socket);
                    close(socket);
                }
                if (isClosed()) {
                    throw new SocketException("the node does not listen any more");
                }
                // Such as when no more files can be opened, or no thread can be made, at the moment.
                log.warn("cannot accept a connection at {}, tried again", getLocalSocketAddress(), e);
                LockSupport.parkNanos(ERROR_PAUSE_NANOS);
            }
        }
    }

    private void introduce(Socket socket) {
        try {
            introduction.accept(socket);
        } finally {
            introduced(socket);
        }
    }

    private void expect(Socket socket) {
        Socket longest = null;
        synchronized (silent) {
            silent.addLast(socket);
            if (silent.size() > maxSilent) {
                longest = silent.removeFirst();
            }
        }
        if (longest != null) {
            close(longest);
        }
    }

    private void introduced(Socket socket) {
        synchronized (silent) {
            silent.remove(socket);
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
        List<Socket> left;
        synchronized (silent) {
            left = List.copyOf(silent);
        }
        left.forEach(Doorkeeper::close);
    }

    // What JGroups asks of a socket that listens.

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
