package io.elastickv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.api.Limits;
import io.elastickv.embedded.Tls;
import io.elastickv.embedded.internal.tls.TestAuthority;
import io.elastickv.redis.fake.FakeCluster;
import io.lettuce.core.SslOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisCluster;

@Timeout(60)
class RedisTlsIT {

    private static final String PONG = "+PONG\r\n";
    private static final Path CLI = Path.of("/usr/bin/redis-cli");

    private static Certificates certificates;
    private static SSLContext valid;

    private final FakeCluster cluster = new FakeCluster(2, 4, InstantSource.system());
    private final Warnings warnings = new Warnings();
    private final List<AutoCloseable> opened = new ArrayList<>(List.of(warnings, cluster));

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T keep(T value) {
        opened.add(0, value);
        return value;
    }

    private RedisAdapter.Builder builder() {
        return RedisAdapter.builder(cluster.node(0)).bind("127.0.0.1", 0);
    }

    @BeforeAll
    static void makeCertificates(@TempDir Path directory) throws Exception {
        certificates = Certificates.make(directory);
        valid = certificates.context("valid");
    }

    private RedisAdapter.Builder tls() {
        return builder().tls(() -> valid);
    }

    private int start(RedisAdapter.Builder builder) {
        return keep(builder.start()).address().getPort();
    }

    private RawClient connect(int port) throws Exception {
        return connect(port, certificates.context("none"), "TLSv1.3");
    }

    private RawClient connect(int port, SSLContext context, String protocol) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
        socket.setEnabledProtocols(new String[] {protocol});
        return keep(new RawClient(socket));
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aTrustedClientIsServedAndMayComeBack(String protocol) throws Exception {
        int port = start(tls().requireClientCertificates(true));
        for (int i = 0; i < 2; i++) {
            RawClient client = connect(port, valid, protocol);
            client.send("PING\r\n".repeat(2000) + "QUIT\r\n");
            assertThat(client.rest()).isEqualTo(PONG.repeat(2000) + "+OK\r\n");
        }
        assertThat(warnings.lines()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "none,TLSv1.2,handshake_failure,no certificate",
        "none,TLSv1.3,certificate,no certificate",
        "stranger,TLSv1.2,certificate,is not trusted",
        "stranger,TLSv1.3,certificate,is not trusted",
        "expired,TLSv1.2,certificate,has expired",
        "expired,TLSv1.3,certificate,has expired"
    })
    void bothSidesLearnOfABadClientCertificate(String alias, String protocol, String alert, String why)
            throws Exception {
        RawClient client = connect(start(tls().requireClientCertificates(true)), certificates.context(alias), protocol);
        assertThatThrownBy(() -> client.inline("PING")).hasMessageContainingAll("fatal alert", alert);
        assertThat(warnings.only()).contains(why);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void anExpiredCertificateIsRefusedEvenIfItIsInTheTrustStore(String protocol) throws Exception {
        SSLContext pinning = certificates.context("valid", "expired", "authority");
        int port = start(builder().tls(() -> pinning).requireClientCertificates(true));
        assertThat(connect(port, certificates.context("expired"), protocol).inline("PING"))
                .startsWith("-ERR client refused: its certificate has expired");
        assertThat(warnings.only()).contains("has expired");
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aRequiredNameKeepsOtherClientsOfTheAuthorityOut(String protocol, @TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority("shared");
        Tls own = issue(authority, directory, "node.app.test").requireName("*.app.test");
        SSLContext member = issue(authority, directory, "client.app.test").get();
        SSLContext other = issue(authority, directory, "client.other.test").get();
        AtomicReference<Tls> current = new AtomicReference<>(own);
        Supplier<SSLContext> wrapped = () -> current.get().get();
        for (Supplier<SSLContext> contexts : List.<Supplier<SSLContext>>of(own, wrapped)) {
            int port = start(builder().tls(contexts).requireClientCertificates(true));
            // The second connection may resume the TLS session of the first.
            for (int i = 0; i < 2; i++) {
                assertThat(connect(port, member, protocol).inline("PING")).isEqualTo(PONG);
                assertThat(connect(port, other, protocol).inline("PING"))
                        .startsWith("-ERR client refused: its certificate does not contain the required name");
            }
        }
        assertThat(warnings.lines().get(0)).contains("client.other.test", "*.app.test is required");
    }

    @Test
    void aRequiredNameWithoutClientCertificatesIsReported() throws Exception {
        int port = start(builder().tls(Tls.of(() -> valid).requireName("*.app.test")));
        assertThat(warnings.only()).contains("requireName", "requireClientCertificates(true)");
        assertThat(connect(port).inline("PING")).isEqualTo(PONG);
    }

    private static Tls issue(TestAuthority authority, Path directory, String name) throws Exception {
        Path files = directory.resolve(name);
        authority.issue(files, name, name, Duration.ofDays(1));
        TestAuthority.trust(files, authority);
        return TestAuthority.tls(files);
    }

    @Test
    void anUnresolvedPlaceholderIsNotAPassword(@TempDir Path directory) throws IOException {
        assertThatThrownBy(() -> builder().password("${REDIS_PASSWORD}"))
                .hasMessageContaining("unresolved placeholder");
        assertThatThrownBy(() -> builder().user("app", "on >$(APP_PASSWORD) +@all"))
                .hasMessageContainingAll("rule 2", "unresolved placeholder");
        Path users = Files.writeString(directory.resolve("users.acl"), "user app on >${APP_PASSWORD} +@all\n");
        assertThatThrownBy(() -> start(builder().aclFile(users))).hasMessageContaining("unresolved placeholder");
    }

    @Test
    void eachConnectionGetsTheCertificateOfItsTime() throws Exception {
        AtomicReference<SSLContext> present = new AtomicReference<>(valid);
        int port = start(builder().tls(present::get));
        RawClient early = connect(port);
        assertThat(early.inline("PING")).isEqualTo(PONG);

        present.set(certificates.context("expired"));
        assertThatThrownBy(() -> connect(port).inline("PING"))
                .hasRootCauseInstanceOf(CertificateExpiredException.class);
        assertThat(warnings.only()).contains("this node's certificate");
        present.set(null);
        assertThatThrownBy(() -> connect(port).inline("PING")).isInstanceOf(IOException.class);
        assertThat(warnings.lines().get(1)).contains("no usable SSLContext");

        present.set(valid);
        assertThat(connect(port).inline("PING")).isEqualTo(PONG);
        assertThat(early.inline("PING")).isEqualTo(PONG);
    }

    @Test
    void aPlainClientIsToldToUseTlsAndAProbeIsNotLogged() throws Exception {
        int port = start(tls());
        RawClient probe = keep(new RawClient(port));
        probe.end();
        assertThat(probe.rest()).isEmpty();
        RawClient client = keep(new RawClient(port));
        assertThat(client.command("AUTH", "hunter2".repeat(50_000)))
                .startsWith("-ERR")
                .contains("--tls");
        assertThat(client.rest()).isEmpty();
        assertThat(warnings.only()).contains("plain text to a TLS port").doesNotContain("hunter2");
    }

    @Test
    void aTlsClientAtAPlainPortDoesNotWait() {
        assertThatThrownBy(() -> connect(start(builder())).inline("PING")).isInstanceOf(SSLException.class);
        assertThat(warnings.only()).contains("TLS to a plain port");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aHandshakeHasATimeLimit(int bytes) throws Exception {
        RawClient client = keep(new RawClient(start(tls().tlsHandshakeTimeout(Duration.ofMillis(100)))));
        client.send("\026\003".substring(0, bytes));
        client.rest();
        assertThat(warnings.only()).contains("in time");
    }

    @Test
    void settingsThatCannotWorkStopTheStart() {
        assertThatThrownBy(() -> builder().requireClientCertificates(true).start())
                .hasMessageEndingWith("needs tls");
        assertThatThrownBy(() -> builder().tls(() -> null).start()).hasMessage("tls: the supplier gave null");
    }

    @Test
    void oneClientTooManyIsToldSoAndWhoEndsItsOutputGetsItsReplies() throws Exception {
        int port = start(tls().maxClients(1));
        RawClient first = connect(port);
        assertThat(first.inline("PING")).isEqualTo(PONG);
        for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
            assertThat(connect(port, valid, protocol).reply()).startsWith("-ERR max number of clients");
        }
        first.send("SET a 1\r\nGET a\r\n");
        first.end();
        assertThat(first.rest()).isEqualTo("+OK\r\n$1\r\n1\r\n");
    }

    /** One read from the socket can yield several TLS records, even after the connection has stopped reading. */
    @Test
    void aPauseLosesNoCommandOfALongPipeline() throws Exception {
        RawClient client = connect(start(tls()));
        String increment = "INCR " + "k".repeat(200) + "\r\n";
        client.send(("CLIENT PAUSE 5 WRITE\r\n" + increment.repeat(50)).repeat(40) + "QUIT\r\n");
        assertThat(client.rest().lines().filter(line -> line.startsWith(":")).count())
                .isEqualTo(2_000);
    }

    @Test
    void clientsLearnOnlyOfPortsOfTheirKind() throws Exception {
        int port = start(tls());
        int other =
                start(RedisAdapter.builder(cluster.node(1)).bind("127.0.0.1", 0).tls(() -> valid));
        int plain = start(RedisAdapter.builder(cluster.node(1)).bind("127.0.0.1", 0));
        RawClient client = connect(port);
        assertThat(client.inline("CLUSTER SHARDS"))
                .contains("tls-port\r\n:" + other)
                .doesNotContain(":" + plain);
        assertThat(client.inline("INFO server")).contains("tcp_port:" + port);
        assertThat(client.inline("CONFIG GET tls-port")).contains("\n" + port);
        assertThat(keep(new RawClient(plain)).inline("CLUSTER SLOTS")).doesNotContain(":" + port);
    }

    @Test
    @SuppressWarnings("deprecation") // Most applications still use JedisCluster.
    void clusterClientsWorkAsARestrictedUser() throws Exception {
        String rules = "on >pw ~app:* +@read +@write +@connection +cluster -@dangerous";
        int port = start(tls().user("app", rules));
        start(RedisAdapter.builder(cluster.node(1))
                .bind("127.0.0.1", 0)
                .tls(() -> valid)
                .user("app", rules));
        JedisCluster jedis = keep(new JedisCluster(
                Set.of(new HostAndPort("127.0.0.1", port)),
                DefaultJedisClientConfig.builder()
                        .timeoutMillis(30_000)
                        .ssl(true)
                        .sslSocketFactory(valid.getSocketFactory())
                        .user("app")
                        .password("pw")
                        .build()));
        RedisClusterClient client = keep(RedisClusterClient.create("rediss://app:pw@127.0.0.1:" + port));
        client.setOptions(ClusterClientOptions.builder()
                .sslOptions(SslOptions.builder()
                        .trustManager(certificates.pem("authority").toFile())
                        .build())
                .build());
        var lettuce = keep(client.connect()).sync();
        for (int i = 0; i < 10; i++) {
            jedis.set("app:" + i, "v" + i);
            assertThat(lettuce.get("app:" + i)).isEqualTo("v" + i);
        }
        assertThatThrownBy(() -> jedis.get("other")).hasMessageStartingWith("NOPERM");
        assertThatThrownBy(() -> lettuce.get("other")).hasMessageStartingWith("NOPERM");
    }

    @Test
    void redisCliIsServedOrToldWhyNot() throws Exception {
        assumeTrue(Files.isExecutable(CLI), "redis-cli is not installed");
        int port = start(tls().requireClientCertificates(true));
        assertThat(ping(port, "valid", "authority")).isEqualTo("PONG\n");
        assertThat(ping(port, "valid", "stranger")).contains("certificate verify failed");
        assertThat(warnings.only()).contains("this node's certificate");
    }

    private static String ping(int port, String own, String trusted) throws Exception {
        String pem = certificates.pem(own).toString();
        Process process = new ProcessBuilder(
                        CLI.toString(),
                        "-p",
                        "" + port,
                        "--tls",
                        "--cacert",
                        certificates.pem(trusted).toString(),
                        "--cert",
                        pem,
                        "--key",
                        pem,
                        "PING")
                .redirectErrorStream(true)
                .start();
        return new String(process.getInputStream().readAllBytes(), UTF_8);
    }

    @Test
    void theLargestValueNeedsLittleDirectMemory() throws Exception {
        Process server = new ProcessBuilder(
                        Certificates.tool("java"),
                        "-XX:MaxDirectMemorySize=10M",
                        "-cp",
                        System.getProperty("java.class.path"),
                        TlsServerMain.class.getName(),
                        certificates.file().toString())
                .redirectErrorStream(true)
                .start();
        try {
            String port = server.inputReader(UTF_8)
                    .lines()
                    .filter(line -> line.matches("\\d+"))
                    .findFirst()
                    .orElseThrow();
            RawClient client = connect(Integer.parseInt(port));
            String value = "0123456789abcdef".repeat(Limits.MAX_VALUE_BYTES / 16);
            assertThat(client.command("SET", "a", value)).isEqualTo("+OK\r\n");
            assertThat(client.command("GET", "a").indexOf(value)).isPositive();
        } finally {
            server.destroyForcibly().waitFor();
        }
    }
}
