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
 * Others than nodes connect to a node: the health checks of a load balancer, browsers, and peers that stop half-way.
 */
@Timeout(60)
final class DoorkeeperIT {

    /** If one waited for the other, these would keep a peer out for as many seconds. */
    private static final int SILENT = 20;

    private static final Duration PATIENCE = Duration.ofSeconds(15);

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
        socket.setSoTimeout((int) PATIENCE.toMillis());
        open.add(socket);
        return socket;
    }

    @Test
    void whoeverConnectsAndSaysNothingKeepsNobodyOut() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        PeerAddress first = addresses.get(0);
        TestNode one = start("n1", first, first);
        for (int i = 0; i < SILENT; i++) {
            connect(first.host(), first.port());
        }

        TestNode two = start("n2", addresses.get(1), first);

        await().atMost(PATIENCE).until(() -> one.channel.isConnected("n2") && two.channel.isConnected("n1"));
    }

    @Test
    void whoeverIsNoNodeIsClosed() throws Exception {
        PeerAddress address = TestNode.addresses(1).get(0);
        start("n1", address, address);

        Socket browser = connect(address.host(), address.port());
        browser.getOutputStream().write("GET /health HTTP/1.1\r\nHost: node\r\n\r\n".getBytes(UTF_8));

        assertThat(isClosedByTheOther(browser)).isTrue();
    }

    @Test
    void whenTooManySayNothingTheOneThatIsSilentForLongestIsClosed() throws Exception {
        ServerSocket doorkeeper =
                new Doorkeeper(DoorkeeperIT::waitForAWord, new TransportThreads("test"), 2 /* silent ones at most */);
        open.add(doorkeeper);
        doorkeeper.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        CompletableFuture<Void> accepting = CompletableFuture.runAsync(() -> {
            try {
                doorkeeper.accept().close();
            } catch (IOException e) {
                // It was closed.
            }
        });
        List<Socket> silent = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            silent.add(connect(doorkeeper.getInetAddress().getHostAddress(), doorkeeper.getLocalPort()));
        }

        assertThat(isClosedByTheOther(silent.get(0))).isTrue();
        silent.get(1).getOutputStream().write('a');
        assertThat(silent.get(1).getInputStream().read()).isEqualTo('a');
        doorkeeper.close();
        assertThat(isClosedByTheOther(silent.get(2))).isTrue();
        assertThat(accepting).succeedsWithin(PATIENCE);
    }

    /** Says it again. */
    private static void waitForAWord(Socket socket) {
        try {
            socket.getOutputStream().write(socket.getInputStream().read());
        } catch (IOException e) {
            // It was closed.
        }
    }

    private static boolean isClosedByTheOther(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() < 0;
        } catch (java.net.SocketTimeoutException e) {
            return false;
        } catch (java.net.SocketException e) {
            return true; // a reset: it had not read what was sent
        }
    }
}
