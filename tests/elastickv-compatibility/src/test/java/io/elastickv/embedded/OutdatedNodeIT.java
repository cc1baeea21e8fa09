package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.handshake.Announcement;
import io.elastickv.embedded.internal.handshake.Handshakes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts a node against a seed that announces a later release. */
@Timeout(120)
final class OutdatedNodeIT {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theNodeFailsAndNamesTheRelease(boolean builtIn) throws IOException {
        try (ServerSocket seed = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"))) {
            new Thread(() -> answer(seed), "later-release").start();
            Elastickv builder = Elastickv.builder()
                    .name("old")
                    .address("127.0.0.1", 0)
                    .storageless()
                    .seeds("127.0.0.1:" + seed.getLocalPort());
            (builtIn ? TestEngine.BUILT_IN : new JGroupsEngine()).select(builder, List.of("new"));
            try (ElastickvNode node = builder.start()) {
                assertThatThrownBy(() -> node.awaitReady(Duration.ofSeconds(30)))
                        .hasMessageContainingAll("has stopped serving", "has activated 9.9.9", "update node old");
            }
        }
    }

    private static void answer(ServerSocket seed) {
        Announcement later = new Announcement(
                99,
                99,
                Announcement.Encryption.NONE,
                "new",
                "127.0.0.1",
                (InetSocketAddress) seed.getLocalSocketAddress(),
                "9.9.9");
        Handshakes handshakes = new Handshakes(() -> later, null, 30_000);
        while (!seed.isClosed()) {
            try (Socket socket = seed.accept()) {
                handshakes.accept(socket);
            } catch (IOException expected) {
                // The handshake was refused, or the test has ended.
            }
        }
    }
}
