package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a JVM in which another library also uses JGroups and configures it with system properties, as application
 * servers do.
 */
@Timeout(60)
final class ForeignPropertiesIT {

    /**
     * A second loopback address, on which the test itself listens. The test puts this address into JGroups system
     * properties that a node must ignore. A node that wrongly obeyed the properties would thus connect only to the
     * test.
     */
    private static final String FOREIGN_HOST = "127.0.0.9";

    private final List<AutoCloseable> open = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
    }

    private void set(String property, String value) {
        String before = System.setProperty(property, value);
        open.add(() -> {
            if (before == null) {
                System.clearProperty(property);
            } else {
                System.setProperty(property, before);
            }
        });
    }

    private void occupy(String host, int port) throws IOException {
        open.add(new ServerSocket(port, 1, InetAddress.getByName(host)));
    }

    private TestNode start(String name, PeerAddress address, List<PeerAddress> seeds) throws TransportException {
        TestNode node = TestNode.started(TestNode.config(name, address, seeds).build());
        open.add(node);
        return node;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jgroups.bind_addr=HOST",
                "jgroups.external_addr=HOST",
                "jgroups.external_addr=127.0.0.1 jgroups.external_port=PORT"
            })
    void jgroupsSystemPropertiesDoNotChangeTheNodesAddress(String settings) throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        int foreignPort = FreePorts.choose();
        occupy("127.0.0.1", foreignPort);
        occupy(FOREIGN_HOST, foreignPort);
        for (PeerAddress address : addresses) {
            occupy(FOREIGN_HOST, address.port());
        }
        for (String setting : settings.split(" ")) {
            String[] parts = setting.split("=");
            set(parts[0], parts[1].replace("HOST", FOREIGN_HOST).replace("PORT", Integer.toString(foreignPort)));
        }

        TestNode one = start("n1", addresses.get(0), addresses);
        TestNode two = start("n2", addresses.get(1), addresses);

        await().atMost(Duration.ofSeconds(10))
                .until(() -> one.channel.isConnected("n2") && two.channel.isConnected("n1"));
        assertThat(one.channel.localAddress()).isEqualTo(addresses.get(0));
        assertThat(one.channel.addressOf("n2")).isEqualTo(addresses.get(1));
        assertThat(two.channel.addressOf("n1")).isEqualTo(addresses.get(0));
        await().atMost(Duration.ofSeconds(20))
                .until(() -> one.view().size() == 2 && two.view().size() == 2);
    }
}
