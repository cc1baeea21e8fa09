package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Compares the list commands with those of a real Redis server. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisListsTest {

    private static final List<String> TEMPLATES =
            """
            LPUSH K V V V; RPUSH K V V V; RPUSH K V V V V V; LPUSHX K V; RPUSHX K V V; LLEN K; LINDEX K I; LSET K I V
            LRANGE K I I; LRANGE K 0 -1; LTRIM K I I; LINSERT K SIDE V V; LREM K I V; LPOP K; RPOP K; LPOP K I
            RPOP K I; LPOP K I I; LPOS K V; LPOS K V OPTION I; LPOS K V OPTION I OPTION I; LPOS K V OPTION
            LMOVE K K END END; RPOPLPUSH K K; LMPOP 2 K K END; LMPOP 1 K END COUNT I; LMPOP 3 K K END; LMPOP 0 K END
            LMPOP 1 K END COUNT 1 COUNT 1; TYPE K; EXISTS K; SET text x; DEL K; PEXPIREAT K 99999999999999
            PEXPIRETIME K; BLPOP K K T; BRPOP K K K T; BLMOVE K K END END T; BRPOPLPUSH K K T
            BLMPOP T 2 K K END COUNT I
            """.lines().flatMap(line -> Stream.of(line.split("; "))).toList();

    @Test
    void commandsAreDescribedAsInRedis() throws Exception {
        String[] command = """
                COMMAND INFO
                lpush rpush lpushx rpushx llen lindex lset lrange ltrim linsert lrem lpos lpop rpop lmpop lmove
                rpoplpush blpop brpop blmpop blmove brpoplpush
                """.split("\\s+");
        Differential.compare(2, random -> command);
    }

    @Test
    void randomCommandsGetTheRepliesOfRedis() throws Exception {
        Map<String, List<String>> placeholders = Map.of(
                "K", List.of("a", "a", "a", "b", "b", "{a}c", "text"),
                "V", List.of("x", "y", "z", "", "10"),
                "I", List.of("0", "1", "2", "3", "-1", "-2", "-4", "50", "-50", "x", "9223372036854775807"),
                "SIDE", List.of("BEFORE", "after", "AFTER", "inside"),
                "END", List.of("LEFT", "left", "RIGHT", "RIGHT", "up"),
                "OPTION", List.of("RANK", "COUNT", "MAXLEN", "count", "other"),
                "T", List.of("0.001", "1e-3", "0.001", "-1", "x", "inf"));
        Differential.compare(800, Differential.templates(TEMPLATES, placeholders, Set.of()));
    }

    @Test
    void listsWithManyPagesGetTheRepliesOfRedis() throws Exception {
        List<String> values = IntStream.range(0, 12)
                .mapToObj(i -> ("v" + i).repeat(i * i * 3 + 1))
                .toList();
        Map<String, List<String>> placeholders = Map.of(
                "K", List.of("a", "a", "b"),
                "V", values,
                "I", IntStream.range(-400, 400).mapToObj(String::valueOf).toList(),
                "N", List.of("1", "7", "60"));
        String many = " V".repeat(150);
        List<String> templates = List.of(
                "RPUSH K" + many,
                "LPUSH K" + many,
                "LINDEX K I",
                "LSET K I V",
                "LRANGE K I I",
                "LTRIM K N -30",
                "LINSERT K AFTER V V",
                "LREM K I V",
                "LPOP K N",
                "RPOP K N",
                "LPOS K V RANK -3 COUNT N",
                "LMOVE K K LEFT RIGHT",
                "LLEN K");
        Differential.compare(200, Differential.templates(templates, placeholders, Set.of()));
    }

    @Test
    void hugeCountsAreLimitedByTheListAndTheArguments() throws Exception {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.inline("RPUSH list a b a");

            assertThat(client.inline("LMPOP 9223372036854775807 list LEFT")).isEqualTo("-ERR syntax error\r\n");
            assertThat(client.inline("LREM list -9223372036854775808 a")).isEqualTo(":2\r\n");
            assertThat(client.inline("LPOP list 9223372036854775807")).isEqualTo("*1\r\n$1\r\nb\r\n");
        }
    }
}
