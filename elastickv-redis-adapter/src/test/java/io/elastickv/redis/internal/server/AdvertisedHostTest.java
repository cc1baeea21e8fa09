package io.elastickv.redis.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.redis.fake.FakeCluster;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AdvertisedHostTest {

    private final FakeCluster cluster = FakeCluster.single();

    @AfterEach
    void close() {
        cluster.close();
    }

    private String choose(String configured, int... bound) throws Exception {
        byte[] address = new byte[bound.length];
        for (int i = 0; i < bound.length; i++) {
            address[i] = (byte) bound[i];
        }
        return AdvertisedHost.choose(
                configured, new InetSocketAddress(InetAddress.getByAddress(address), 6379), cluster.node(0));
    }

    @Test
    void theHostOfTheClusterStandsForAllInterfaces() throws Exception {
        cluster.address("10.0.0.7:7801");
        assertThat(choose(null, 0, 0, 0, 0)).isEqualTo("10.0.0.7");
        assertThat(choose(null, 127, 0, 0, 1)).isEqualTo("127.0.0.1");
    }

    /**
     * Clients use the advertised host verbatim, so they would try to resolve a host name that starts with a bracket.
     */
    @Test
    void anIpv6AddressHasNoBrackets() throws Exception {
        cluster.address("[fd00::5]:7801");
        assertThat(choose(null, 0, 0, 0, 0)).isEqualTo("fd00::5");
        assertThat(choose("[fd00::6]", 127, 0, 0, 1)).isEqualTo("fd00::6");
    }
}
