package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.elastickv.api.Limits;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.redis.RedisAdapter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;

/** Copies the keys of a real {@code redis-server} to a cluster with one node. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
class CopyRedisIT {

    private static final Path SERVER = Path.of("/usr/bin/redis-server");
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private static Path directory;

    private static Process server;
    private static LocalCluster cluster;
    private static RedisAdapter adapter;
    private static int port;
    private static int tlsPort;
    private static Connection redis;
    private static Connection ours;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @BeforeAll
    static void start() throws Exception {
        assumeTrue(Files.isExecutable(SERVER), "redis-server is not installed");
        cluster = LocalCluster.builder().nodes(1).shards(2).startAndAwaitReady();
        await().atMost(PATIENCE).until(NodeInternals.of(cluster.node(0))::supportsCollections);
        adapter = RedisAdapter.builder(cluster.node(0))
                .bind("127.0.0.1", 0)
                .password("target")
                .timeout(PATIENCE)
                .start();
        Process openssl = launch("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
                + " -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt");
        assertThat(openssl.waitFor()).isZero();
        Files.copy(directory.resolve("tls.crt"), directory.resolve("ca.crt"));
        port = FreePorts.choose();
        tlsPort = FreePorts.choose();
        server = launch(SERVER + " --bind 127.0.0.1 --port " + port + " --tls-port " + tlsPort
                + " --requirepass source --databases 20 --tls-cert-file tls.crt --tls-key-file tls.key"
                + " --tls-ca-cert-file ca.crt --tls-auth-clients optional");
        redis = await().atMost(PATIENCE).ignoreExceptions().until(() -> connect(port, "source"), any -> true);
        ours = connect(adapter.address().getPort(), "target");
        call(redis, "ACL SETUSER reader on >p@ss+ ~* +@read +@connection +info");
    }

    private static Process launch(String command) throws IOException {
        return new ProcessBuilder(command.split(" "))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private static Connection connect(int toPort, String password) {
        return new Connection(
                new HostAndPort("127.0.0.1", toPort),
                DefaultJedisClientConfig.builder()
                        .password(password)
                        .timeoutMillis((int) PATIENCE.toMillis())
                        .build());
    }

    @AfterAll
    static void stop() throws Exception {
        try (LocalCluster closedLast = cluster;
                RedisAdapter closedThird = adapter;
                Connection closedSecond = ours;
                Connection closedFirst = redis) {
            // The try-with-resources statement closes all resources that were started.
        } finally {
            if (server != null) {
                server.destroyForcibly().waitFor();
            }
        }
    }

    @BeforeEach
    void flush() {
        for (Connection connection : List.of(redis, ours)) {
            call(connection, "FLUSHALL");
            call(connection, "SELECT 0");
        }
    }

    /** Runs a command whose words are separated by spaces, and returns the reply with its byte arrays as strings. */
    private static Object call(Connection connection, String command) {
        byte[][] words = Arrays.stream(command.split(" "))
                .map(word -> word.getBytes(ISO_8859_1))
                .toArray(byte[][]::new);
        connection.sendCommand(() -> words[0], Arrays.copyOfRange(words, 1, words.length));
        return readable(connection.getOne());
    }

    private static Object readable(Object reply) {
        if (reply instanceof List<?> items) {
            return items.stream().map(CopyRedisIT::readable).toList();
        }
        return reply instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : reply;
    }

    private static void inRedis(String... commands) {
        Stream.of(commands).forEach(command -> call(redis, command));
    }

    private static void assertSameReplies(String... commands) {
        for (String command : commands) {
            assertThat(call(ours, command)).as(command).isEqualTo(call(redis, command));
        }
    }

    private static List<Object> items(Connection connection, String command) {
        return new ArrayList<>((List<?>) call(connection, command));
    }

    private String copy(int expectedCode, String... options) {
        return copyFrom("redis://reader:p%40ss+@127.0.0.1:" + port, expectedCode, options);
    }

    private String copyFrom(String from, int expectedCode, String... options) {
        return copyBetween(
                from, "redis://:target@127.0.0.1:" + adapter.address().getPort(), expectedCode, options);
    }

    private String copyBetween(String from, String to, int expectedCode, String... options) {
        List<String> arguments = new ArrayList<>(List.of("copy-redis", "--timeout", "60s", "--from", from, "--to", to));
        arguments.addAll(List.of(options));
        out.reset();
        err.reset();
        int code = Client.run(
                "elastickv",
                arguments.toArray(String[]::new),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8));
        assertThat(code).as("%s%s", out, err).isEqualTo(expectedCode);
        return out.toString(UTF_8) + err.toString(UTF_8);
    }

    @Test
    void copiedHyperLogLogsGiveTheSameCounts() {
        call(redis, "PFADD sparse a b c");
        for (int i = 0; i < 3_000; i++) {
            call(redis, "PFADD dense " + i);
        }
        copy(0);
        assertSameReplies("PFCOUNT sparse", "PFADD dense a b", "PFCOUNT dense sparse", "GET dense");
    }

    @Test
    void copiesEveryTypeWithItsExpiryAndItsDatabase() {
        inRedis("SET text\u00ff \u0000\u00fe EX 9000", "HSET a}b{} z 1 a 2", "SADD set 3 1 2", "RPUSH list b a b");
        inRedis("ZADD zset -inf low 0.1 middle inf high", "EXPIRE list 9000", "SELECT 15", "SADD set other");

        assertThat(copy(0)).contains("6 copied, 0 already existed, 0 vanished, 0 skipped", "database 15");

        assertSameReplies("SELECT 15", "DBSIZE", "SMEMBERS set", "SELECT 0", "DBSIZE", "GET text\u00ff");
        assertSameReplies("HGETALL a}b{}", "SMEMBERS set", "LRANGE list 0 -1", "ZRANGE zset 0 -1 WITHSCORES");
        assertSameReplies("PEXPIRETIME text\u00ff", "PEXPIRETIME list", "PEXPIRETIME set");
    }

    @Test
    void copiesStreamsWithTheirGroupsAndPendingEntries() {
        IntStream.rangeClosed(1, 700).forEach(i -> inRedis("XADD s " + i + "-1 field " + i));
        inRedis("XGROUP CREATE s new 0", "XGROUP CREATE s late $", "XGROUP CREATECONSUMER s late idle");
        inRedis("XREADGROUP GROUP new ann COUNT 600 STREAMS s >", "XACK s new 2-1", "XDEL s 700-1");
        inRedis("XCLAIM s new bob 0 3-1 RETRYCOUNT 7 IDLE 5000000", "XGROUP CREATE empty g $ MKSTREAM");
        inRedis("XADD last 18446744073709551615-18446744073709551615 a b");

        assertThat(copy(0)).contains("3 copied");

        assertSameReplies("XRANGE s - +", "XINFO GROUPS s", "XPENDING s new", "XINFO GROUPS empty", "XRANGE last - +");
        assertThat(items(ours, "XINFO STREAM s").subList(6, 20))
                .isEqualTo(items(redis, "XINFO STREAM s").subList(6, 20));
        assertThat(call(ours, "XPENDING s new IDLE 5000000 - + 10").toString()).matches("..3-1, bob, \\d+, 7..");
    }

    @Test
    void copiesCollectionsThatNeedSeveralPieces() {
        inRedis("RPUSH list" + repeat(" e%d"), "SADD set" + repeat(" m%d"), "HSET hash" + repeat(" f%d v%<d"));
        inRedis("ZADD zset" + repeat(" %d m%<d"), "RPUSH wide" + (" " + "x".repeat(700_000)).repeat(3));

        assertThat(copy(0)).contains("5 copied");

        assertSameReplies("DBSIZE", "LRANGE list 0 -1", "ZRANGE zset 0 -1 WITHSCORES", "LRANGE wide 0 -1");
        assertSameReplies("SCARD set", "SMISMEMBER set" + repeat(" m%d"), "HLEN hash", "HMGET hash" + repeat(" f%d"));
    }

    private static String repeat(String format) {
        return String.join(
                "", IntStream.range(0, 1_300).mapToObj(format::formatted).toList());
    }

    @Test
    void overwritesExistingKeysOnlyOnRequest() {
        inRedis("SET text new", "RPUSH list new", "RPUSH other a b");
        call(ours, "SET text old");
        call(ours, "SET list old EX 9000");

        assertThat(copy(0)).contains("1 copied, 2 already existed", "kept \"list\" in database 0", "--over-existing");
        assertThat(copy(0)).contains("0 copied, 3 already existed");
        assertThat(call(ours, "MGET text list")).isEqualTo(List.of("old", "old"));

        assertThat(copy(0, "--over-existing")).contains("3 copied");
        assertSameReplies("DBSIZE", "GET text", "LRANGE list 0 -1", "TTL list", "LRANGE other 0 -1");
    }

    @Test
    void reportsKeysThatAreTooLargeAndCopiesTheOthers() throws IOException {
        inRedis("SETRANGE huge " + Limits.MAX_VALUE_BYTES + " x", "SET small 1", "RPUSH list" + repeat(" e%d"));
        inRedis("RPUSH list " + "x".repeat(Limits.MAX_VALUE_BYTES + 1));

        assertThat(copy(3, "--json")).contains("skipped \"huge\" in database 0: too large");

        JsonNode result = new JsonMapper().readTree(out.toByteArray());
        assertThat(result.get("skippedKeys").findValuesAsText("key")).containsExactlyInAnyOrder("huge", "list");
        assertThat(call(ours, "KEYS *")).isEqualTo(List.of("small"));
    }

    @Test
    void copiesOnlyTheSelectedDatabasesAndKeys() {
        inRedis("SET user:0 a", "SELECT 3", "SET user:3 b", "SET order c", "SELECT 17", "SET user:17 d");

        assertThat(copy(2)).contains("database 17", "--db");
        assertThat(copy(0, "--db", "3", "--match", "user:*")).contains("1 copied");

        assertThat(call(ours, "DBSIZE")).isEqualTo(0L);
        call(ours, "SELECT 3");
        assertThat(call(ours, "KEYS *")).isEqualTo(List.of("user:3"));
    }

    @Test
    void usesTlsAndChecksTheCertificateOfTheServer() throws IOException {
        inRedis("SET key value");
        Path authorityOnly = Files.createDirectory(directory.resolve("authority"));
        Files.copy(directory.resolve("ca.crt"), authorityOnly.resolve("ca.crt"));
        String from = "rediss://:source@127.0.0.1:" + tlsPort;

        assertThat(copyFrom(from, 3)).contains("--from", "certification path");
        assertThat(copyFrom(from.replace("127.0.0.1", "localhost"), 3, "--from-tls", authorityOnly.toString()))
                .contains("localhost found");
        assertThat(copyFrom(from, 0, "--from-tls", authorityOnly.toString())).contains("1 copied");
        call(redis, "CONFIG SET tls-auth-clients yes");
        assertThat(copyFrom(from, 0, "--from-tls", directory.toString())).contains("1 already existed");
    }

    @Test
    void explainsMistakesWithoutPrintingPasswords() {
        String source = "redis://:source@127.0.0.1:" + port;

        assertThat(copyFrom("redis://:secret@127.0.0.1:" + port, 3))
                .contains("--from", "WRONGPASS")
                .doesNotContain("secret");
        assertThat(copyFrom("redis://:sec ret@127.0.0.1:" + port, 2))
                .contains("must have the form")
                .doesNotContain("sec ret");
        assertThat(copyFrom(source + "/3", 2)).contains("--db");
        assertThat(copyBetween(source, source, 2)).contains("is not the Redis port of an Elastickv node");
    }
}
