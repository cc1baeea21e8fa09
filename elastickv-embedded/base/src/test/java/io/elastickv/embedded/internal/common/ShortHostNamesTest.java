package io.elastickv.embedded.internal.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.NameServer;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ShortHostNamesTest {
    private static final String RESOLV_CONF =
            "# A pod's settings.\nnameserver 127.0.0.1\nsearch other.test svc.test\noptions ndots:5\n";

    @TempDir
    Path directory;

    private DirectDns dns(NameServer server, String hosts) throws IOException {
        return new DirectDns(
                Files.writeString(directory.resolve("resolv.conf"), RESOLV_CONF),
                Files.writeString(directory.resolve("hosts"), hosts),
                server.port());
    }

    @ParameterizedTest
    @CsvSource({"db,db", "app,app.svc.test", "n1.a,n1.a.svc.test", "kv.,kv"})
    void aNewAddressIsSeenAtTheNextLookup(String host, String published) throws IOException {
        assertThat(HostNames.hasTooFewSpellings(host)).isTrue();
        try (NameServer server = new NameServer("127.0.0.1", 0, published)) {
            DirectDns dns = dns(server, "127.0.0.1 localhost # not db\n");
            assertThat(dns.lookUp(host)).isEmpty();
            for (int i = 1; i <= 40; i++) {
                List<String> addresses = List.of("127.0.1." + i, "127.0.2." + i);
                server.publish(addresses);
                assertThat(dns.lookUp(host)).map(InetAddress::getHostAddress).isEqualTo(addresses);
            }
        }
    }

    @Test
    void theHostsFileTakesPrecedence() throws IOException {
        try (NameServer server = new NameServer("127.0.0.1", 0, "db")) {
            server.publish(List.of("127.0.1.1"));
            assertThat(dns(server, "127.0.0.9\tdatabase DB\n").lookUp("db")).isEmpty();
        }
    }

    @Test
    void ipAddressesAndLongNamesAreLeftToTheJvm() {
        assertThat(List.of("127.0.0.1", "fe80::1", "cache")).noneMatch(HostNames::hasTooFewSpellings);
    }
}
