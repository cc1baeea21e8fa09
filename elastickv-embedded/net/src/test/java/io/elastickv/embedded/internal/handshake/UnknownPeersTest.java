package io.elastickv.embedded.internal.handshake;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.handshake.Announcement.Encryption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The messages about a peer that has not announced itself claim nothing about that peer. */
@Timeout(60)
class UnknownPeersTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private static Handshakes node(Encryption encryption) {
        Announcement own = new Announcement(
                ClusterVersion.THIRD,
                ClusterVersion.FIRST,
                encryption,
                "a",
                "localhost",
                new InetSocketAddress(LOOPBACK, 1));
        return new Handshakes(() -> own, null, 30_000, () -> 30_000);
    }

    @ParameterizedTest
    @EnumSource(Encryption.class)
    void aProxyThatClosesConnectionsIsNotTakenForAnOldNode(Encryption encryption) throws Exception {
        Handshakes node = node(encryption);
        try (ServerSocket proxy = new ServerSocket(0, 1, LOOPBACK)) {
            FutureTask<PeerSocket> connecting =
                    new FutureTask<>(() -> node.connect((InetSocketAddress) proxy.getLocalSocketAddress()));
            new Thread(connecting).start();
            for (int attempt = 0; attempt < 2; attempt++) {
                try (Socket accepted = proxy.accept()) {
                    assertThat(accepted.getInputStream().read()).isNotNegative();
                }
            }

            assertThatThrownBy(connecting::get).hasCauseInstanceOf(HandshakeRefusedException.class);
            assertThat(node.refusals())
                    .singleElement()
                    .asString()
                    .contains(":" + proxy.getLocalPort(), "closed without a reply")
                    .doesNotContain("release 0.0.1", "plain text", "TLS");
        }
    }

    @Test
    void anotherJGroupsProgramIsNotCalledANode() throws Exception {
        try (ServerSocket port = new ServerSocket(0, 1, LOOPBACK);
                Socket other = new Socket(LOOPBACK, port.getLocalPort());
                Socket accepted = port.accept()) {
            other.getOutputStream().write("bela".getBytes(UTF_8));

            assertThatThrownBy(() -> node(Encryption.NONE).accept(accepted))
                    .hasMessageStartingWith("no connection with a process at")
                    .hasMessageContaining("its own JGroups stack");
        }
    }
}
