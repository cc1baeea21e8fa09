package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Compares the sorted set commands with those of a real Redis server. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisSortedSetsTest {

    private static final String COMMANDS = """
            ZADD K S M; ZADD K S M S M; ZADD K 1 M 2 M 3 M; ZADD K 0.1 M 2 M; ZADD K FLAG S M; ZADD K FLAG FLAG S M
            ZADD K FLAG S M S M; ZADD K S M S; ZINCRBY K S M; ZREM K M M; ZCARD K; ZSCORE K M; ZMSCORE K M M; ZRANK K M
            ZREVRANK K M; ZRANGE K 0 -1 WITHSCORES; ZRANGE K I I; ZRANGE K I I OPTION; ZRANGE K B B BYSCORE OPTION
            ZRANGE K B B BYSCORE REV LIMIT I I; ZRANGE K I I LIMIT I I; ZREVRANGE K I I OPTION; ZRANGEBYSCORE K B B
            ZRANGEBYSCORE K -inf inf LIMIT I I WITHSCORES; ZREVRANGEBYSCORE K B B OPTION; ZCOUNT K B B
            ZRANGESTORE D K I I; ZRANGESTORE D K I I OPTION; ZRANGESTORE D K B B BYSCORE REV LIMIT I I
            ZREMRANGEBYRANK K I I; ZREMRANGEBYSCORE K B B; ZPOPMIN K; ZPOPMAX K I; ZPOPMIN K I I; ZMPOP 2 K K END
            ZMPOP 1 K END COUNT I; BZPOPMIN K K T; BZPOPMAX K T; BZMPOP T 2 K K END COUNT I; ZSCAN K 0; ZSCAN K x
            ZSCAN K 0 MATCH a* COUNT I; ZRANDMEMBER K 0; ZRANDMEMBER K 1 x; ZRANDMEMBER none; ZUNION 2 K K WITHSCORES
            ZINTER 2 K K WEIGHTS S S AGGREGATE HOW WITHSCORES; ZUNION 2 K K WEIGHTS S S AGGREGATE HOW WITHSCORES
            ZDIFF 2 K K OPTION; ZDIFF I K K; ZINTERCARD 2 K K; ZINTERCARD 1 K LIMIT I; ZUNIONSTORE D 2 K K
            ZINTERSTORE D 2 K K AGGREGATE HOW; ZDIFFSTORE D 2 K K; ZUNIONSTORE D I K; ZUNIONSTORE D 1 K OPTION
            ZADD words 0 M 0 M 0 M; ZRANGEBYLEX words L L; ZREVRANGEBYLEX words L L LIMIT I I; ZLEXCOUNT words L L
            ZRANGE words L L BYLEX OPTION; ZREMRANGEBYLEX words L L; ZRANGESTORE D words L L BYLEX
            SET text x; SADD plain M M; TYPE K; DEL K; PEXPIREAT K 99999999999999; PEXPIRETIME K
            """;

    private static List<String> split(String templates) {
        return templates.lines().flatMap(line -> Stream.of(line.split("; "))).toList();
    }

    private static List<String> words(String text) {
        return List.of(text.split(" "));
    }

    @Test
    void commandsAreDescribedAsInRedis() throws Exception {
        String[] command = """
                COMMAND INFO
                zadd zincrby zrem zcard zscore zmscore zrank zrevrank zrandmember zscan zrange zrevrange zrangebyscore
                zrevrangebyscore zrangebylex zrevrangebylex zrangestore zcount zlexcount zremrangebyrank
                zremrangebyscore zremrangebylex zpopmin zpopmax zmpop bzpopmin bzpopmax bzmpop zunion zinter zdiff
                zunionstore zinterstore zdiffstore zintercard
                """.split("\\s+");
        Differential.compare(2, random -> command);
    }

    @Test
    void randomCommandsGetTheRepliesOfRedis() throws Exception {
        Map<String, List<String>> placeholders = Map.ofEntries(
                Map.entry("K", words("a a a a b b b {a}c text plain")),
                Map.entry("D", words("a b {a}c text")),
                Map.entry("M", List.of("a", "ab", "b", "c", "", "10", "\u00ff")),
                Map.entry("S", words("0 1 1 2 -2 0.1 1.5 1e18 3e300 inf -inf nan x")),
                Map.entry("B", words("-inf -inf +inf +inf 0 1 (1 2 (2 (0.1 (inf ( 1e999 x")),
                Map.entry("L", words("- - + + [a (a [b (c [ ( a +x")),
                Map.entry("I", words("0 0 1 2 3 -1 -1 -2 50 -50 x")),
                Map.entry("T", words("0.001 0.001 -1 x")),
                Map.entry("END", words("MIN max MAX left")),
                Map.entry("HOW", words("SUM min MAX avg")),
                Map.entry("FLAG", words("NX XX GT LT CH INCR incr")),
                Map.entry("OPTION", words("WITHSCORES withscores REV REV LIMIT other")));
        Differential.compare(1200, Differential.templates(split(COMMANDS), placeholders, Set.of()));
    }

    @Test
    void lexicographicRangesWorkIfTheScoresRiseWithTheMembers() throws Exception {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.inline("ZADD k 1 a 2 b 3 c 4 d");

            assertThat(client.inline("ZRANGE k [b [c BYLEX")).isEqualTo(RawClient.array("b", "c"));
            assertThat(client.inline("ZRANGE k (d (a BYLEX REV")).isEqualTo(RawClient.array("c", "b"));
        }
    }

    @Test
    void scoresAreParsedAndPrintedAsInRedis() throws Exception {
        List<String> scores = new ArrayList<>(
                words(
                        "1. .5 . +3 -0 1e 1e+2 1E-7 0x10 0x1.8p1 0x 0X.8 1f 1d 1_0 Infinity"
                                + " -INF infinit NaN 1e308 1e309 1e-320 1e-400 0e-400 123456789012345678 1e17 1e21 0.0001 0.00001 --1"));
        scores.addAll(List.of("", " ", " 1", "1 ", "1\0", "\0"));
        List<String> templates = split("ZADD k S m; ZSCORE k m; ZINCRBY k S m; ZSCAN k 0; ZCOUNT k S S; DEL k");
        Differential.compare(400, Differential.templates(templates, Map.of("S", scores), Set.of()));
    }

    @Test
    void sortedSetsWithManyPagesGetTheRepliesOfRedis() throws Exception {
        Map<String, List<String>> placeholders = Map.of(
                "K", words("a a b"),
                "M",
                        IntStream.range(0, 3000)
                                .mapToObj(i -> "member".repeat(i % 9) + i)
                                .toList(),
                "S", IntStream.range(-300, 300).mapToObj(String::valueOf).toList(),
                "N", words("1 7 60"));
        String add = "ZADD K" + " S M".repeat(200);
        List<String> templates = split(add + "; " + add + "\n" + """
                ZRANK K M; ZINCRBY K S M; ZREM K M M M M; ZRANGE K S S WITHSCORES; ZRANGE K S S BYSCORE REV LIMIT N N
                ZCOUNT K S S; ZREMRANGEBYSCORE K S -200; ZREMRANGEBYRANK K N N; ZPOPMAX K N; ZINTERCARD 2 a b LIMIT 300
                ZINTER 2 a b WITHSCORES; ZDIFF 2 a b; ZUNIONSTORE c 2 a b; ZRANGESTORE c K S S; ZREVRANGE c 0 N
                """);
        Differential.compare(150, Differential.templates(templates, placeholders, Set.of()));
    }

    @Test
    void scanningAndSamplingALargeSortedSetReturnItsMembers() throws Exception {
        List<String> members = IntStream.range(0, 1000).mapToObj(i -> "m" + i).toList();
        List<String> add = new ArrayList<>(List.of("ZADD", "large"));
        members.forEach(member -> add.addAll(List.of("1", member)));
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.command(add.toArray(String[]::new));
            Set<String> scanned = new HashSet<>();
            String cursor = "0";
            do {
                String reply = client.command("ZSCAN", "large", cursor, "COUNT", "100");
                cursor = reply.lines().toList().get(2);
                scanned.addAll(membersIn(reply));
            } while (!cursor.equals("0"));

            assertThat(scanned).isEqualTo(Set.copyOf(members));
            assertThat(membersIn(client.inline("ZRANDMEMBER large 300")))
                    .hasSize(300)
                    .doesNotHaveDuplicates()
                    .isSubsetOf(members);
            assertThat(membersIn(client.inline("ZRANDMEMBER large -1500 WITHSCORES")))
                    .hasSize(1500);
            assertThat(client.inline("ZRANDMEMBER large -9223372036854775807"))
                    .startsWith("-ERR value is out of range");
        }
    }

    private static List<String> membersIn(String reply) {
        return reply.lines().filter(line -> line.startsWith("m")).toList();
    }
}
