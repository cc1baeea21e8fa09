package io.elastickv.embedded.internal.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.handshake.Announcement;
import io.elastickv.embedded.internal.handshake.Handshakes;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the behavior that is specific to fast connections. The other transport tests also run over fast connections.
 */
@Timeout(60)
final class WireTest {
    private static final int ECHO = 1;
    private static final int SILENT = 2;
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final List<TestNode> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.forEach(TestNode::close);
    }

    private TestNode start(String name, PeerAddress address, PeerAddress seed, boolean wired) throws Exception {
        TestNode node =
                new TestNode(TestNode.config(name, address, List.of(seed)).build(), wired);
        nodes.add(node);
        node.channel.rpc().register(ECHO, (from, payload, responder) -> {
            byte[] bytes = new byte[payload.remaining()];
            payload.get(bytes);
            responder.reply(bytes);
        });
        node.channel.rpc().register(SILENT, (from, payload, responder) -> {});
        node.channel.start();
        return node;
    }

    private void startTwo(boolean secondIsWired) throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        start("n1", addresses.get(0), addresses.get(0), true);
        start("n2", addresses.get(1), addresses.get(0), secondIsWired);
        await().atMost(TIMEOUT)
                .until(() -> nodes.get(0).channel.isConnected("n2")
                        && nodes.get(1).channel.isConnected("n1"));
    }

    private static boolean wired(TestNode from, String to) {
        Link link = from.channel.linkTo(to);
        return link != null && link.hasWire();
    }

    private void awaitWires() {
        await().atMost(TIMEOUT).until(() -> wired(nodes.get(0), "n2") && wired(nodes.get(1), "n1"));
    }

    @Test
    void framesAreSentAndHeardByTheEventLoops() throws Exception {
        startTwo(true);
        awaitWires();
        Set<String> threads = ConcurrentHashMap.newKeySet();
        TestNode second = nodes.get(1);
        second.hook =
                (from, group, payload) -> threads.add(Thread.currentThread().getName());

        for (int i = 0; i < 100; i++) {
            nodes.get(0).channel.sendGroup("n2", i, EncodedMessage.of("hello".getBytes(UTF_8)));
            nodes.get(0).channel.flush();
        }

        await().atMost(TIMEOUT).until(() -> second.groupCount.get() == 100);
        assertThat(threads).containsExactly("test-loop");
    }

    @Test
    void onlyABacklogCountsAsSaturation() throws Exception {
        startTwo(true);
        awaitWires();
        ClusterChannel sender = nodes.get(0).channel;
        nodes.get(0).call("n2", ECHO, new byte[1_000]);
        assertThat(sender.saturatedNanos()).isZero();

        // A separate thread reads large items, so the peer still answers pings while that thread is blocked.
        CompletableFuture<Void> reading = new CompletableFuture<>();
        nodes.get(1).hook = (from, group, payload) -> reading.join();
        try {
            EncodedMessage large = EncodedMessage.of(new byte[1 << 20]);
            for (int i = 0; i < 60; i++) {
                sender.sendGroup("n2", i, large);
            }
            sender.flush();
            await().atMost(TIMEOUT).until(() -> sender.saturatedNanos() > 300_000_000L);
        } finally {
            reading.complete(null);
        }
    }

    @Test
    void aPeerOfRelease001IsReachedOverTheBulkConnection() throws Exception {
        startTwo(false);
        byte[] word = "word".getBytes(UTF_8);
        Link link = nodes.get(0).channel.linkTo("n2");
        assertThat(link).isNotNull();
        await().atMost(TIMEOUT).until(link.wireAttempts::haveFailed);

        assertThat(link.hasWire()).isFalse();
        assertThat(nodes.get(0).call("n2", ECHO, word)).isEqualTo(word);
        assertThat(nodes.get(1).call("n1", ECHO, word)).isEqualTo(word);
    }

    @Test
    void aBrokenFastConnectionFailsItsCallsAndIsReplaced() throws Exception {
        startTwo(true);
        awaitWires();
        CompletableFuture<byte[]> call = nodes.get(0)
                .callAsync("n2", SILENT, new byte[1], Duration.ofSeconds(30).toNanos());
        Link link = nodes.get(0).channel.linkTo("n2");
        await().atMost(TIMEOUT).until(link.outbox::isEmpty);

        link.disconnect();

        assertThat(call)
                .failsWithin(TIMEOUT)
                .withThrowableOfType(ExecutionException.class)
                .withMessageContaining("NO_ANSWER");
        awaitWires();
        assertThat(nodes.get(0).call("n2", ECHO, new byte[] {7})).containsExactly(7);
        assertThat(nodes.get(1).call("n1", ECHO, new byte[] {8})).containsExactly(8);
    }

    @Test
    void invalidBytesCloseOnlyTheirOwnConnection() throws Exception {
        startTwo(true);
        awaitWires();
        PeerAddress address = nodes.get(0).channel.localAddress();
        try (Socket future = greet(address, 9);
                Socket liar = greet(address, 1)) {
            assertThat(future.getInputStream().read()).isEqualTo(-1);
            assertThat(liar.getInputStream().read()).isEqualTo(1);
            new DataOutputStream(liar.getOutputStream()).writeInt(Integer.MAX_VALUE);
            assertThat(liar.getInputStream().read()).isEqualTo(-1);
        }

        assertThat(nodes.get(1).call("n1", ECHO, new byte[] {7})).containsExactly(7);
    }

    /** Connects and sends the greeting for the given version of the fast connection protocol. */
    private static Socket greet(PeerAddress address, int version) throws IOException {
        Announcement self = new Announcement(
                ClusterVersion.CURRENT,
                ClusterVersion.FIRST,
                Announcement.Encryption.NONE,
                "other",
                "127.0.0.1",
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 9));
        Socket socket = new Handshakes(() -> self, null, (int) TIMEOUT.toMillis())
                .connect(new InetSocketAddress(address.host(), address.port()))
                .socket();
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.write("ekvw".getBytes(UTF_8));
        out.writeByte(version);
        new IpAddress("127.0.0.1", 9).writeTo(out);
        socket.getOutputStream().write(bytes.toByteArray());
        return socket;
    }
}
