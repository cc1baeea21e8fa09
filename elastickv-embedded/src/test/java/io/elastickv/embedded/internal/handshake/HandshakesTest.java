package io.elastickv.embedded.internal.handshake;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.Tls;
import io.elastickv.embedded.internal.tls.TestAuthority;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class HandshakesTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final int PATIENCE_MILLIS = 30_000;
    private static final String ACCEPTED = "accepted";
    private static final InetSocketAddress SOMEWHERE = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

    @TempDir
    Path directory;

    private final TestAuthority authority = new TestAuthority("ours");

    HandshakesTest() throws GeneralSecurityException {}

    private static Handshakes node(String name, int understood, int active, @Nullable TlsPolicy tls) {
        return new Handshakes(
                () -> new Announcement(
                        understood, active, Announcement.Encryption.of(tls), name, "localhost", SOMEWHERE),
                tls,
                PATIENCE_MILLIS,
                () -> PATIENCE_MILLIS);
    }

    private static Handshakes node(String name, @Nullable TlsPolicy tls) {
        return node(name, 2, 2, tls);
    }

    private TlsPolicy certified(TestAuthority by, String subject, String host, Duration validity) throws Exception {
        Path files = Files.createTempDirectory(directory, subject);
        by.issue(files, subject, host, validity);
        TestAuthority.trust(files, authority, by);
        return new TlsPolicy(TestAuthority.tls(files), null, false);
    }

    private Handshakes member() throws Exception {
        return node("member", certified(authority, "member", "127.0.0.1", DAY));
    }

    private static Handshakes withSecret(String own, String... others) {
        return node("n", new TlsPolicy(Tls.sharedSecret(own, others), null, false));
    }

    /** Asserts the outcome that each side reports, regardless of which side opens the connection. */
    private static void assertOutcome(Handshakes one, String saysOne, Handshakes other, String saysOther)
            throws Exception {
        assertOneWay(one, saysOne, other, saysOther);
        assertOneWay(other, saysOther, one, saysOne);
    }

    private static void assertOneWay(Handshakes client, String saysClient, Handshakes server, String saysServer)
            throws Exception {
        try (ServerSocket port = new ServerSocket(0, 1, SOMEWHERE.getAddress())) {
            CompletableFuture<String> connected = CompletableFuture.supplyAsync(
                    () -> outcome(() -> client.connect((InetSocketAddress) port.getLocalSocketAddress())));
            try (Socket socket = port.accept()) {
                assertThat(outcome(() -> server.accept(socket)))
                        .as("the end that accepts")
                        .contains(saysServer);
            }
            assertThat(connected.get()).as("the end that connects").contains(saysClient);
        }
    }

    private static String outcome(Callable<PeerSocket> handshake) {
        try (PeerSocket socket = handshake.call()) {
            socket.out().write(7);
            assertThat(socket.in().read()).isEqualTo(7);
            return ACCEPTED + (socket.tls() == null ? " in plain text" : " with TLS");
        } catch (HandshakeRefusedException e) {
            return e.getMessage();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void onlyRelease001NeedsAnIntermediateUpgrade() throws Exception {
        assertOutcome(node("a", 2, 2, null), ACCEPTED, node("b", 3, 2, null), ACCEPTED);
        assertOutcome(node("a", 2, 2, null), ACCEPTED, node("b", 4, 2, null), ACCEPTED);
        assertOutcome(node("a", 4, 1, null), ACCEPTED, node("b", 4, 4, null), ACCEPTED);
        String advice = "cannot run together: first bring all nodes to 0.1.0 (cluster version 2)";
        assertOutcome(node("a", 1, 1, null), advice, node("b", 4, 1, null), advice);
    }

    @Test
    void afterTheActivationTheOlderVersionIsRefused() throws Exception {
        String advice = "which cannot be undone: update node a";
        assertOutcome(node("a", 2, 1, null), advice, node("b", 3, 3, null), advice);
    }

    @Test
    void onlyAnAuthenticatedPeerThatWasDialedMakesANodeOutdated() throws Exception {
        TlsPolicy ours = new TlsPolicy(Tls.sharedSecret("0123456789abcdef"), null, false);
        TlsPolicy theirs = new TlsPolicy(Tls.sharedSecret("fedcba9876543210"), null, false);
        List<String> reasons = new CopyOnWriteArrayList<>();
        Handshakes old = node("a", 5, 1, ours);
        old.onOutdated(reasons::add);
        assertOutcome(old, "shared secret", node("b", 6, 6, theirs), "shared secret");
        assertOutcome(old, "requires TLS", node("b", 6, 6, null), "update node a");
        assertOneWay(node("b", 6, 6, ours), "update node a", old, "update node a");
        assertThat(reasons).isEmpty();
        assertOneWay(old, "update node a", node("b", 6, 6, ours), "update node a");
        assertThat(reasons).singleElement().asString().contains("cluster version 6");
    }

    @Test
    void aPlainTextNodeIsRefusedUnlessThatIsAllowed() throws Exception {
        String advice = "node member requires TLS, and node plain speaks plain text";
        assertOutcome(member(), advice, node("plain", null), advice);
        Handshakes lenient = node(
                "lenient",
                new TlsPolicy(certified(authority, "lenient", "localhost", DAY).contexts(), null, true));
        assertOutcome(lenient, "accepted in plain text", node("plain", null), ACCEPTED);
        assertOutcome(lenient, "accepted with TLS", member(), ACCEPTED);
    }

    @Test
    void aCertificateOfAnotherAuthorityIsRefused() throws Exception {
        String advice = "from an authority that the other trusts";
        assertOutcome(
                member(),
                advice,
                node("stranger", certified(new TestAuthority("theirs"), "member", "127.0.0.1", DAY)),
                advice);
    }

    @Test
    void anExpiredCertificateIsRefused() throws Exception {
        assertOutcome(
                member(),
                "its certificate has expired",
                node("late", certified(authority, "late", "127.0.0.1", DAY.negated())),
                "'CN=late' expired at");
    }

    @Test
    void aCertificateOfAnotherHostIsRefusedUnlessItIsTheClusters() throws Exception {
        Handshakes elsewhere = node("a", certified(authority, "app", "app.test", DAY));
        assertOutcome(member(), "names [app.test], not the host localhost", elsewhere, "it refuses this node");
        assertOutcome(node("b", certified(authority, "app", "app.test", DAY)), ACCEPTED, elsewhere, ACCEPTED);
    }

    @Test
    void aRequiredNameKeepsOthersOfTheAuthorityOut() throws Exception {
        Handshakes strict = node(
                "strict",
                new TlsPolicy(certified(authority, "strict", "localhost", DAY).contexts(), "*.app.test", false));
        assertOutcome(strict, ACCEPTED, node("a", certified(authority, "a", "a.APP.test", DAY)), ACCEPTED);
        assertOutcome(strict, "is required", node("b", certified(authority, "b", "b.x.app.test", DAY)), "is required");
        assertOutcome(strict, "is required", member(), "is required");
    }

    @Test
    void onlyTheSameSecretOrAnAcceptedOneIsLetIn() throws Exception {
        String before = "0123456789abcdef";
        String after = "fedcba9876543210";
        assertOutcome(withSecret(before), "accepted with TLS", withSecret(before + "\n"), ACCEPTED);
        assertOutcome(withSecret(before), "the same shared secret", withSecret(after), "the same shared secret");
        assertOutcome(
                withSecret(before), "the same shared secret", withSecret(after, before), "the same shared secret");
        assertOutcome(withSecret(before, after), ACCEPTED, withSecret(after, before), ACCEPTED);
    }

    @Test
    void release001DoesNotGetPastTls() throws Exception {
        try (ServerSocket port = new ServerSocket(0, 1, SOMEWHERE.getAddress());
                Socket old = new Socket(port.getInetAddress(), port.getLocalPort());
                Socket accepted = port.accept()) {
            old.getOutputStream().write("belabela".getBytes(UTF_8));
            assertThatThrownBy(() -> member().accept(accepted)).hasMessageContaining("speaks plain text");
            assertThat(node("plain", 2, 1, null).accept(accepted).in().readNBytes(4))
                    .asString(UTF_8)
                    .isEqualTo("bela");
        }
    }

    @Test
    void aStoppingPeerIsNotTakenForRelease001() throws Exception {
        ServerSocket port = new ServerSocket(0, 1, SOMEWHERE.getAddress());
        InetSocketAddress address = (InetSocketAddress) port.getLocalSocketAddress();
        Handshakes client = node("new", 3, 1, null);
        FutureTask<PeerSocket> connecting = new FutureTask<>(() -> client.connect(address));
        new Thread(connecting).start();
        try (Socket accepted = port.accept()) {
            assertThat(accepted.getInputStream().read()).isNotNegative();
            port.close();
        }
        assertThatThrownBy(connecting::get).hasCauseInstanceOf(ConnectException.class);
        assertThat(client.refusals()).isEmpty();
    }

    @Test
    void anAnnouncementKeepsItsBytesAndDamageOnlyEndsTheConnection() throws IOException {
        Announcement said = new Announcement(3, 2, Announcement.Encryption.REQUIRED, "n", "h", SOMEWHERE);
        assertThat(HexFormat.of().formatHex(said.encode()))
                .isEqualTo("656b7668" + "0012" + "0003000202" + "00016e000168" + "047f0000010001");
        assertThat(read(said.encode())).isEqualTo(said);
        Announcement fourth = new Announcement(4, 2, Announcement.Encryption.REQUIRED, "n", "h", SOMEWHERE);
        assertThat(HexFormat.of().formatHex(fourth.encode()))
                .isEqualTo("656b7668" + "0014" + "0003000202" + "00016e000168" + "047f0000010001" + "0004");
        assertThat(read(fourth.encode())).isEqualTo(fourth);
        Announcement fifth = new Announcement(5, 5, Announcement.Encryption.REQUIRED, "n", "h", SOMEWHERE, "r");
        assertThat(HexFormat.of().formatHex(fifth.encode())).endsWith("047f0000010001" + "0005" + "000172");
        assertThat(read(fifth.encode())).isEqualTo(fifth);
        SplittableRandom random = new SplittableRandom(1);
        int refused = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] bytes = said.encode();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                Announcement heard = read(bytes);
                assertThat(said.conflictWith(heard) == null).isEqualTo(heard.conflictWith(said) == null);
            } catch (IOException e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(1, 4_999);
    }

    private static Announcement read(byte[] bytes) throws IOException {
        return Announcement.read(new DataInputStream(new ByteArrayInputStream(bytes, 4, bytes.length)));
    }
}
