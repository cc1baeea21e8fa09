package io.elastickv.redis;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the commands for hashes, sets and bits, mostly by comparing their replies with those of a real Redis. */
@ExtendWith(SharedNode.class)
class RedisHashesAndSetsIT {

    private static final int MANY = 5_000;
    private static final String MAX = Long.toString(Long.MAX_VALUE);
    private static final String MIN = Long.toString(Long.MIN_VALUE);

    private static List<String> words(String text) {
        return List.of(text.split(" "));
    }

    private static List<String> templates(String text) {
        return List.of(text.strip().split("\\s*[,\n]\\s*"));
    }

    private static final String HASH_TEMPLATES = """
            HSET K F V, HSET K F V F V F V, HSET K F V F, HMSET K F V F V, HMSET K F V F, HSETNX K F V, HGET K F
            HMGET K F F F, HDEL K F, HDEL K F F F, HLEN K, HSTRLEN K F, HEXISTS K F, HGETALL K, HKEYS K, HVALS K
            HINCRBY K F V, HINCRBYFLOAT K F V, HRANDFIELD K N, HRANDFIELD K N WITHVALUES, HRANDFIELD K 1 x
            HRANDFIELD missing, HRANDFIELD missing -3, HSCAN K 0 COUNT 100, HSCAN K 0 MATCH f[12] COUNT 100
            HSCAN K x, HSCAN K 0 COUNT 0, HSCAN K 0 MATCH, HSCAN K 0 TYPE hash, TYPE K, EXISTS K, DEL K, SET c V
            """;

    private static Map<String, List<String>> hashWords(String longValue) {
        return Map.of(
                "K", words("a a b b c"),
                "F", words("f1 f2 f3 f4 5 -6"),
                "V", words("1 -7 0 2.5 1e3 abc inf 007 " + MAX + " " + MIN + " " + longValue),
                "N", words("0 100 x " + MAX + " " + MIN));
    }

    @Test
    void smallHashesAnswerLikeRedisAndInTheSameOrder() throws Exception {
        Differential.compare(
                800,
                Differential.templates(templates(HASH_TEMPLATES), hashWords("v".repeat(64)), Set.of("HRANDFIELD")));
    }

    @Test
    void hashesWithLongValuesAnswerLikeRedis() throws Exception {
        Set<String> unordered = Set.of("HRANDFIELD", "HGETALL", "HKEYS", "HVALS", "HSCAN");
        Differential.compare(
                400, Differential.templates(templates(HASH_TEMPLATES), hashWords("v".repeat(3000)), unordered));
    }

    private static final String SET_TEMPLATES = """
            SADD K M, SADD K M M M, SADD K M M M M, SREM K M, SREM K M M M, SCARD K, SISMEMBER K M, SMISMEMBER K M M
            SMEMBERS K, SMOVE K K M, SINTER K K, SINTER K K K, SUNION K K, SDIFF K K, SDIFF K K K, SINTERSTORE K K K
            SUNIONSTORE K K K, SDIFFSTORE K K K, SINTERCARD 2 K K, SINTERCARD L K K, SINTERCARD 2 K K LIMIT L
            SPOP K N, SPOP missing, SPOP K 1 2, SPOP K -1, SRANDMEMBER K N, SRANDMEMBER missing, SRANDMEMBER K 1 2
            SSCAN K 0 COUNT 100, SSCAN K 0 MATCH 1* COUNT 100, SSCAN K x, TYPE K, EXPIRE K 1000, PERSIST K, SET d 1
            """;

    private static Map<String, List<String>> setWords(String members) {
        return Map.of(
                "K", words("a a a b b b c c d"),
                "M", words(members),
                "L", words("0 1 2 3 -1 x"),
                "N", words("0 100 x " + MIN));
    }

    @Test
    void setsOfIntegersAnswerLikeRedisAndInTheSameOrder() throws Exception {
        Differential.compare(
                600, Differential.templates(templates(SET_TEMPLATES), setWords("1 2 10 -5 100 17 " + MIN), Set.of()));
    }

    @Test
    void setsOfStringsAnswerLikeRedis() throws Exception {
        Set<String> unordered = Set.copyOf(words("SMEMBERS SINTER SUNION SDIFF SPOP SRANDMEMBER SSCAN"));
        Differential.compare(
                600,
                Differential.templates(
                        templates(SET_TEMPLATES), setWords("1 2 x y 01 " + "m".repeat(3000)), unordered));
    }

    @Test
    void bitCommandsAnswerLikeRedis() throws Exception {
        List<String> templates = templates("""
                SETBIT K O B, SETBIT K O B, GETBIT K O, GET K, SET K V, DEL K, SADD c 1, EXPIRE K 1000, PERSIST K
                BITCOUNT K, BITCOUNT K I, BITCOUNT K I I, BITCOUNT K I I U, BITPOS K B, BITPOS K B I, BITPOS K B I I
                BITPOS K B I I U, BITOP P K K, BITOP P K K K K, BITFIELD K, BITFIELD K GET T O, BITFIELD K GET T
                BITFIELD K SET T O N GET T O, BITFIELD K OVERFLOW W INCRBY T O N INCRBY T O N
                BITFIELD K OVERFLOW W SET T O N, BITFIELD_RO K GET T O GET T O, BITFIELD_RO K SET T O N
                """);
        Map<String, List<String>> words = Map.ofEntries(
                entry("K", words("a a b b c")),
                entry("O", words("0 1 7 8 13 63 64 100 250 #1 #3 -1 4294967296")),
                entry("B", words("0 0 0 1 1 1 2 x")),
                entry("V", List.of("", "foobar", "12345", "\u00ff".repeat(20), "\0".repeat(19) + "\1")),
                entry("I", words("0 1 2 5 9 70 1000 -1 -2 -9 -1000 x " + MAX + " " + MIN)),
                entry("U", words("BIT BIT BYTE x")),
                entry("P", words("AND OR XOR NOT x")),
                entry("T", words("u1 u4 u8 u63 i1 i5 i8 i32 i64 i64 u64")),
                entry("N", words("0 1 -1 100 -200 70000 -4611686018427387904 " + MAX)),
                entry("W", words("WRAP WRAP SAT SAT FAIL FAIL x")));
        Differential.compare(1200, Differential.templates(templates, words, Set.of()));
    }

    @Test
    void aHashWithManyPagesIsScannedSampledAndEmptied() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            List<String> pairs = IntStream.range(0, 2 * MANY)
                    .mapToObj(i -> (i % 2 == 0 ? "m" : "value") + i / 2)
                    .toList();
            assertThat(send(client, "HSET h", pairs)).isEqualTo(":" + MANY + "\r\n");
            assertThat(client.inline("HGET h m4321")).isEqualTo("$9\r\nvalue4321\r\n");
            assertThat(scan(client, "HSCAN h")).isEqualTo(new HashSet<>(pairs));
            assertThat(strings(client.inline("HRANDFIELD h 300")))
                    .hasSize(300)
                    .doesNotHaveDuplicates()
                    .allMatch(field -> field.startsWith("m"));
            List<String> picked = strings(client.inline("HRANDFIELD h -50 WITHVALUES"));
            assertThat(picked).hasSize(100);
            for (int i = 0; i < picked.size(); i += 2) {
                assertThat(picked.get(i + 1)).isEqualTo("value" + picked.get(i).substring(1));
            }
            assertThat(send(client, "HDEL h", members(0, MANY))).isEqualTo(":" + MANY + "\r\n");
            assertThat(client.inline("EXISTS h")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void setsWithManyPagesAreCombinedAcrossSlotsAndPopped() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            send(client, "SADD a", members(0, MANY));
            send(client, "SADD b", members(MANY - 1000, MANY + 1000));
            assertThat(client.inline("SINTERCARD 2 a b LIMIT 333")).isEqualTo(":333\r\n");
            assertThat(client.inline("SUNIONSTORE c a b")).isEqualTo(":" + (MANY + 1000) + "\r\n");
            assertThat(client.inline("SDIFFSTORE c c b")).isEqualTo(":" + (MANY - 1000) + "\r\n");
            assertThat(new HashSet<>(strings(client.inline("SINTER a b"))))
                    .isEqualTo(new HashSet<>(members(MANY - 1000, MANY)));
            Set<String> popped = new HashSet<>(strings(client.inline("SPOP c 1500")));
            Set<String> all = scan(client, "SSCAN c");
            assertThat(popped).hasSize(1500);
            assertThat(all).hasSize(MANY - 2500);
            all.addAll(popped);
            assertThat(all).isEqualTo(new HashSet<>(members(0, MANY - 1000)));
        }
    }

    @Test
    void hugeCountsAndOffsetsAreRefused() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.command("HSET", "h", "f", "v".repeat(100_000));
            client.inline("SADD s m");
            assertThat(client.inline("HRANDFIELD h -" + MAX)).startsWith("-ERR value is out of range");
            assertThat(client.inline("SRANDMEMBER s -" + MAX)).startsWith("-ERR value is out of range");
            assertThat(client.inline("HRANDFIELD h -100000 WITHVALUES")).startsWith("-ERR reply of more than");
            assertThat(client.inline("SETBIT bits 4294967295 1")).contains("divide a larger bitmap");
            assertThat(client.inline("GETBIT bits 4294967295")).isEqualTo(":0\r\n");
            client.inline("SETBIT bits 1000000 1");
            assertThat(send(client, "BITOP OR out", Collections.nCopies(10_000, "bits")))
                    .contains("fewer keys");
        }
    }

    private static List<String> members(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> "m" + i).toList();
    }

    private static String send(RawClient client, String start, List<String> rest) throws IOException {
        List<String> command = new ArrayList<>(words(start));
        command.addAll(rest);
        return client.command(command.toArray(String[]::new));
    }

    private static List<String> strings(String reply) {
        assertThat(reply).startsWith("*");
        return Arrays.stream(reply.split("\r\n"))
                .filter(line -> !line.startsWith("*") && !line.startsWith("$"))
                .toList();
    }

    private static Set<String> scan(RawClient client, String command) throws IOException {
        Set<String> found = new HashSet<>();
        String cursor = "0";
        do {
            List<String> page = strings(client.inline(command + " " + cursor + " COUNT 200"));
            assertThat(page.size()).isLessThan(MANY / 2);
            cursor = page.get(0);
            found.addAll(page.subList(1, page.size()));
        } while (!cursor.equals("0"));
        return found;
    }
}
