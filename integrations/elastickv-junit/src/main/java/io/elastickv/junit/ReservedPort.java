package io.elastickv.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/**
 * A loopback port that stays reserved for one node, also while the node is stopped.
 *
 * <p>The port is reserved by a socket that is bound but does not listen. The operating system does not assign a bound
 * port to another program. On Linux, the node can still listen on the port, because both sockets have the option
 * {@code SO_REUSEADDR}. On systems that forbid this sharing, the reservation ends just before the node first starts.
 */
final class ReservedPort implements AutoCloseable {

    static final String HOST = "127.0.0.1";

    private final SocketChannel reservation;
    private final int port;

    ReservedPort() throws IOException {
        reservation = SocketChannel.open();
        try {
            reservation.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address(0));
        } catch (IOException e) {
            reservation.close();
            throw e;
        }
        port = reservation.socket().getLocalPort();
    }

    /** Returns an address on {@link #HOST}. The JVM's default loopback address may be an IPv6 address instead. */
    static InetSocketAddress address(int port) throws IOException {
        return new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port);
    }

    int port() {
        return port;
    }

    /** Makes sure that the reservation does not keep the node from listening. */
    void prepareForListening() {
        try (ServerSocketChannel trial = ServerSocketChannel.open()) {
            trial.bind(address(port));
        } catch (IOException e) {
            close();
        }
    }

    @Override
    public void close() {
        try {
            reservation.close();
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot release port " + port, e);
        }
    }
}
