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
import java.util.Map;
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

/**
 * Copies keys between a real {@code redis-server} and a cluster with one node. {@code -Dredis.server} selects another
 * executable.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
class CopyRedisIT {

    private static final Path SERVER = Path.of(System.getProperty("redis.server", "/usr/bin/redis-server"));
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
                        .serverDefaultProtocol()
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
        assertSameReplies("HGETALL a}b{}", "SMEMBERS set", "LRANGE list 0 -1", "ZRANGE zset 0 -1");
        assertSameReplies("ZMSCORE zset low high", "ZRANGEBYSCORE zset 0.1 0.1");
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
        List<Object> info = items(ours, "XINFO STREAM s");
        assertThat(items(redis, "XINFO STREAM s"))
                .containsSequence(info.subList(6, 14))
                .containsSequence(info.subList(14, 20));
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
        assertThat(copyBetween(source, source, 2)).contains("serve the same data");
    }

    private static String redisUrl() {
        return "redis://:source@127.0.0.1:" + port;
    }

    private static String ourUrl() {
        return "redis://:target@127.0.0.1:" + adapter.address().getPort();
    }

    @Test
    void keepsThePendingEntriesOfDeletedMessagesInBothDirections() {
        IntStream.rangeClosed(1, 5).forEach(i -> inRedis("XADD s " + i + "-1 field " + i));
        inRedis("XGROUP CREATE s a 0", "XGROUP CREATE s b 0", "XREADGROUP GROUP a ann STREAMS s >");
        inRedis("XREADGROUP GROUP b bob COUNT 2 STREAMS s >", "XTRIM s MAXLEN 4", "XDEL s 3-1");
        String[] reads = {"XRANGE s - +", "XPENDING s a", "XPENDING s b", "XREADGROUP GROUP a ann STREAMS s 0"};

        copy(0);
        assertSameReplies(reads);
        call(redis, "FLUSHALL");
        copyBetween(ourUrl(), redisUrl(), 0);
        assertSameReplies(reads);
    }

    @Test
    void copiesEveryTypeToRedis() {
        List<String> reads = fillWithEveryType(ours, 1);
        call(ours, "SELECT 7");
        call(ours, "SET other 1");

        assertThat(copyBetween(ourUrl(), redisUrl(), 0))
                .contains("9 copied", "shows no queues")
                .containsOnlyOnce("warning");

        assertSameReplies("SELECT 7", "GET other", "SELECT 0");
        assertSameReplies(reads.toArray(String[]::new));
    }

    @Test
    @Tag("extended")
    @Timeout(1_800)
    void everyTypeReturnsUnchangedThroughRedisOnASmallHeap() throws Exception {
        List<String> reads = new ArrayList<>(fillWithEveryType(ours, 40));
        for (int i = 0; i < 10; i++) {
            call(ours, "SET large" + i + " " + String.valueOf(i).repeat(Limits.MAX_VALUE_BYTES));
            call(ours, "RPUSH wide " + String.valueOf(i).repeat(8 << 20));
            reads.addAll(List.of("GET large" + i, "LINDEX wide " + i));
        }
        List<Integer> before =
                reads.stream().map(read -> call(ours, read).hashCode()).toList();

        assertThat(SmallHeapTool.run("copy-redis", "--from", ourUrl(), "--to", redisUrl()))
                .contains("19 copied");
        call(ours, "FLUSHALL");
        assertThat(SmallHeapTool.run("copy-redis", "--from", redisUrl(), "--to", ourUrl()))
                .contains("19 copied");

        assertThat(reads.stream().map(read -> call(ours, read).hashCode())).isEqualTo(before);
    }

    @Test
    void smallElementsBeforeLargeOnesFitIntoASmallHeap() throws Exception {
        call(ours, "RPUSH mixed" + " x".repeat(16));
        for (int i = 0; i < 70; i++) {
            call(ours, "RPUSH mixed " + String.valueOf(i % 10).repeat(2 << 20));
        }
        call(ours, "HSET hash a 1 b " + "b".repeat(2 << 20) + " c 3");

        assertThat(SmallHeapTool.run("copy-redis", "--from", ourUrl(), "--to", redisUrl()))
                .contains("2 copied");
        call(ours, "FLUSHALL");
        assertThat(SmallHeapTool.run("copy-redis", "--from", redisUrl(), "--to", ourUrl()))
                .contains("2 copied");

        assertSameReplies("LLEN mixed", "LINDEX mixed 15", "LINDEX mixed 85", "HGET hash b", "HLEN hash");
    }

    @Test
    void copiesAHashWhoseFewValuesExceedOneReply() {
        IntStream.range(0, 8).forEach(i -> call(ours, "HSET files f" + i + " " + "x".repeat((4 << 20) + i)));

        assertThat(copyBetween(ourUrl(), redisUrl(), 0)).contains("1 copied");

        assertSameReplies("HLEN files", "HSTRLEN files f0", "HSTRLEN files f7");
    }

    /** Creates eight keys, whose collections grow by 1,300 elements in each round. Returns commands that read them. */
    private static List<String> fillWithEveryType(Connection server, int rounds) {
        List<String> reads = new ArrayList<>(List.of("DBSIZE", "GET text\u00ff", "PEXPIRETIME text\u00ff", "GET bits"));
        reads.addAll(List.of("PFCOUNT hll", "HLEN hash", "SCARD set", "PEXPIRETIME set", "LRANGE list 0 -1"));
        reads.addAll(List.of("ZRANGE zset 0 -1 WITHSCORES", "XRANGE s - +", "XPENDING s g", "XINFO GROUPS s"));
        for (int round = 0; round < rounds; round++) {
            String name = " \u00fe" + round + "-%d";
            call(server, "HSET hash" + repeat(name + " v%<d"));
            call(server, "SADD set" + repeat(name));
            call(server, "RPUSH list" + repeat(name));
            call(server, "PFADD hll" + repeat(name));
            call(server, "ZADD zset" + repeat(" %d.5" + name.replace("%", "%<")));
            call(server, "XADD s * field " + round);
            reads.addAll(List.of("HMGET hash" + repeat(name), "SMISMEMBER set" + repeat(name)));
        }
        Stream.of("SET text\u00ff \u0000\u00fe EX 9000", "SETBIT bits 100000 1", "EXPIRE set 9000")
                .forEach(command -> call(server, command));
        call(server, "XGROUP CREATE s g 0");
        call(server, "XREADGROUP GROUP g ann STREAMS s >");
        return reads;
    }

    @Test
    void failsIfRedisEvictsKeysDuringTheCopy() {
        IntStream.range(0, 50).forEach(i -> call(ours, "SET k" + i + " " + "x".repeat(200_000)));
        inRedis("CONFIG SET maxmemory 6mb maxmemory-policy allkeys-random");
        try {
            assertThat(copyBetween(ourUrl(), redisUrl(), 3, "--threads", "1")).contains("evicted", "more memory");
        } finally {
            inRedis("CONFIG SET maxmemory 0");
        }
    }

    @Test
    void warnsThatANodeInClusterModeListsOnlyItsOwnKeys() {
        try (RedisAdapter partial = RedisAdapter.builder(cluster.node(0))
                .mode(RedisAdapter.Mode.CLUSTER)
                .bind("127.0.0.1", 0)
                .start()) {
            assertThat(copyBetween("127.0.0.1:" + partial.address().getPort(), redisUrl(), 0))
                    .contains("run the command for each node");
        }
    }

    /** Returns a source with the hash {@code tokens}, which has the fields {@code ann} and {@code bob}. */
    private static ScriptedRedis sourceWithFieldExpiry(String expiryTimes) throws IOException {
        return new ScriptedRedis(Map.of(
                "INFO", "+db0:keys=1",
                "SCAN", "*2|+0|*1|+tokens",
                "TYPE", "+hash",
                "HSCAN", "*2|+0|*4|+ann|+1|+bob|+2",
                "PEXPIRETIME", ":-1",
                "HPEXPIRETIME", expiryTimes));
    }

    @Test
    void neverMakesAnExpiringFieldPermanent() throws IOException {
        try (ScriptedRedis expiring = sourceWithFieldExpiry("*2|:-1|:4102444800000");
                ScriptedRedis forbidden = sourceWithFieldExpiry("-NOPERM no permission to run 'hpexpiretime'");
                ScriptedRedis expired = sourceWithFieldExpiry("*2|:-1|:-2")) {
            assertThat(copyFrom(expiring.url(), 3)).contains("skipped \"tokens\"", "fields with their own expiry");
            assertThat(copyFrom(forbidden.url(), 3)).contains("hpexpiretime");
            assertThat(call(ours, "DBSIZE")).isEqualTo(0L);

            copyFrom(expired.url(), 0);
            assertThat(call(ours, "HKEYS tokens")).isEqualTo(List.of("ann"));
        }
    }

    @Test
    void keepsTheExpiryOfFieldsIfTheTargetSupportsIt() throws IOException {
        assumeTrue(!items(redis, "COMMAND LIST FILTERBY PATTERN hpexpireat").isEmpty(), "needs Redis 7.4");
        try (ScriptedRedis source = sourceWithFieldExpiry("*2|:4102444800000|:-1")) {
            copyBetween(source.url(), redisUrl(), 0);
        }
        assertThat(call(redis, "HPEXPIRETIME tokens FIELDS 2 ann bob")).isEqualTo(List.of(4102444800000L, -1L));
    }

    @Test
    void reportsFunctionsAndDifferentClocks() throws IOException {
        try (ScriptedRedis source = new ScriptedRedis(Map.of("INFO", "+server_time_usec:1", "FUNCTION", "*1|*0"))) {
            assertThat(copyFrom(source.url(), 0)).contains("libraries of functions (1)", "synchronize the clocks");
        }
    }
}
