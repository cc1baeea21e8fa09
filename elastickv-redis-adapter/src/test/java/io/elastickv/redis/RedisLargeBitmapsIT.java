package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the strings that the bit commands have divided into pages. */
@ExtendWith(SharedNode.class)
class RedisLargeBitmapsIT {

    @Test
    void largeBitmapsAnswerLikeRedis() throws Exception {
        List<String> templates = List.of("""
                SETBIT K O B, SETBIT K O B, SETBIT K O B, SETBIT K O B, GETBIT K O, GET K, MGET K K K, SET K V, DEL K
                BITCOUNT K, BITCOUNT K I I U, BITPOS K B, BITPOS K B I, BITPOS K B I I U, BITOP P K K K, BITOP NOT K K
                BITFIELD K SET T O N GET T O, BITFIELD K OVERFLOW FAIL INCRBY T O N, BITFIELD_RO K GET T O
                APPEND K V, SETRANGE K I V, GETRANGE K I I, STRLEN K, TYPE K, RENAME K K, COPY K K REPLACE, INCR K
                GETSET K V, GETDEL K, GETEX K EX 1000, SET K V GET, EXPIRE K 1000, PERSIST K, HLEN K, SADD c 1
                """.strip().split(", |\n"));
        Map<String, List<String>> words = Map.of(
                "K", List.of("{a}1", "{a}1", "{a}2", "b", "c"),
                "O", List.of("0", "16380", "16384", "32767", "32768", "49150", "100001", "600000"),
                "B", List.of("0", "1", "1"),
                "V", List.of("", "x", "\u00ff".repeat(5000), "\0".repeat(4500) + "\1"),
                "I", List.of("0", "1", "2047", "2048", "4096", "16383", "70000", "-1", "-3000"),
                "U", List.of("BIT", "BYTE"),
                "P", List.of("AND", "OR", "XOR"),
                "T", List.of("u4", "u63", "i8", "i64"),
                "N", List.of("0", "1", "-1", "70000"));
        Differential.compare(900, Differential.templates(templates, words, Set.of()));
    }

    @Test
    void aBitmapOfAHundredMillionBitsIsNotOneValue() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.command("SET", "users", "\u00ff".repeat(12_500_000), "EX", "1000");
            assertThat(client.inline("SETBIT users 99999998 0")).isEqualTo(":1\r\n");

            Bytes head = SharedNode.node()
                    .store()
                    .get(Bytes.utf8("users"))
                    .orElseThrow()
                    .value();
            assertThat(head.length()).isLessThan(4096);
            assertThat(client.inline("BITCOUNT users")).isEqualTo(":99999999\r\n");
            assertThat(client.inline("BITPOS users 0")).isEqualTo(":99999998\r\n");
            assertThat(client.inline("STRLEN users")).isEqualTo(":12500000\r\n");
            assertThat(client.inline("SCAN 0 TYPE string COUNT 100")).contains("users");
            assertThat(client.inline("PERSIST users")).isEqualTo(":1\r\n");
        }
    }

    @Test
    void aRequestCannotMakeManyCopiesOfALargeBitmap() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.inline("SETBIT bits 134217727 1");
            String refusal = "-ERR transaction too large: reads values";

            assertThat(client.inline("MGET bits bits").substring(0, refusal.length()))
                    .isEqualTo(refusal);
            client.inline("MULTI");
            client.inline("GETRANGE bits 0 -1");
            client.inline("GETRANGE bits 0 -1");
            assertThat(client.inline("EXEC").substring(0, refusal.length())).isEqualTo(refusal);
        }
    }

    @Test
    void pipelinedReadsReturnALargeBitmap() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.inline("SETBIT bits 39999 1");
            client.inline("SET a x");
            client.send("GET a\r\nGET bits\r\nGET b\r\n".repeat(4));
            for (int i = 0; i < 4; i++) {
                assertThat(client.reply()).isEqualTo("$1\r\nx\r\n");
                assertThat(client.reply()).isEqualTo("$5000\r\n" + "\0".repeat(4999) + "\1\r\n");
                assertThat(client.reply()).isEqualTo("$-1\r\n");
            }
        }
    }
}
