package io.elastickv.embedded.internal.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests connections from clients that are not nodes: health checks of load balancers, browsers, and peers that stop
 * during the handshake.
 */
@Timeout(60)
final class AcceptorIT {

    /** If handshakes ran one after another, each of these connections would delay a real peer by one second. */
    private static final int SILENT = 20;

    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final List<AutoCloseable> open = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private TestNode start(String name, PeerAddress address, PeerAddress seed) throws TransportException {
        TestNode node =
                TestNode.started(TestNode.config(name, address, List.of(seed)).build());
        open.add(node);
        return node;
    }

    private Socket connect(String host, int port) throws IOException {
        Socket socket = new Socket(host, port);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        open.add(socket);
        return socket;
    }

    @Test
    void silentConnectionsDoNotBlockAPeer() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        PeerAddress first = addresses.get(0);
        TestNode one = start("n1", first, first);
        for (int i = 0; i < SILENT; i++) {
            connect(first.host(), first.port());
        }

        TestNode two = start("n2", addresses.get(1), first);

        await().atMost(TIMEOUT).until(() -> one.channel.isConnected("n2") && two.channel.isConnected("n1"));
    }

    @Test
    void aConnectionFromAClientThatIsNotANodeIsClosed() throws Exception {
        PeerAddress address = TestNode.addresses(1).get(0);
        start("n1", address, address);

        Socket browser = connect(address.host(), address.port());
        browser.getOutputStream().write("GET /health HTTP/1.1\r\nHost: node\r\n\r\n".getBytes(UTF_8));

        assertThat(isClosedByTheOther(browser)).isTrue();
    }

    @Test
    void theOldestSilentConnectionIsClosedWhenThereAreTooMany() throws Exception {
        ServerSocket acceptor =
                new Acceptor(AcceptorIT::echoOneByte, new TransportThreads("test"), 2 /* maxUnidentified */);
        open.add(acceptor);
        acceptor.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        CompletableFuture<Void> accepting = CompletableFuture.runAsync(() -> {
            try {
                acceptor.accept().close();
            } catch (IOException e) {
                // The acceptor was closed.
            }
        });
        List<Socket> silent = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            silent.add(connect(acceptor.getInetAddress().getHostAddress(), acceptor.getLocalPort()));
        }

        assertThat(isClosedByTheOther(silent.get(0))).isTrue();
        silent.get(1).getOutputStream().write('a');
        assertThat(silent.get(1).getInputStream().read()).isEqualTo('a');
        acceptor.close();
        assertThat(isClosedByTheOther(silent.get(2))).isTrue();
        assertThat(accepting).succeedsWithin(TIMEOUT);
    }

    /** Reads one byte and sends it back. */
    private static void echoOneByte(Socket socket) {
        try {
            socket.getOutputStream().write(socket.getInputStream().read());
        } catch (IOException e) {
            // The socket was closed.
        }
    }

    private static boolean isClosedByTheOther(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() < 0;
        } catch (java.net.SocketTimeoutException e) {
            return false;
        } catch (java.net.SocketException e) {
            return true; // a connection reset, because the other side closed with unread data
        }
    }
}
