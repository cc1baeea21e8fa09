package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the settings and the commands that concern how a value is stored. */
@ExtendWith(SharedNode.class)
class RedisEncodingsTest {

    private RawClient client;

    @BeforeEach
    void connect() throws IOException {
        client = SharedNode.connectAndFlush();
    }

    @AfterEach
    void restoreSettings() throws IOException {
        try (RawClient closed = client) {
            run("CONFIG SET hash-max-listpack-entries 512 hash-max-listpack-value 64 set-max-intset-entries 512"
                    + " zset-max-listpack-entries 128 stream-node-max-entries 100");
        }
    }

    private String run(String command) throws IOException {
        return client.command(command.split(" "));
    }

    private long number(String command) throws IOException {
        return Long.parseLong(run(command).substring(1).strip());
    }

    @Test
    void theThresholdsDecideWhenACollectionBecomesLarge() throws IOException {
        run("CONFIG SET hash-max-ziplist-entries 1 set-max-intset-entries 1 zset-max-listpack-entries 1");
        run("HSET hash a 1");
        run("SADD set 1");
        run("ZADD zset 1 a");
        assertThat(encodings()).containsSubsequence("listpack", "intset", "listpack");

        run("HSET hash b 2");
        run("SADD set 2");
        run("ZADD zset 2 b");
        assertThat(encodings()).containsSubsequence("hashtable", "hashtable", "skiplist");
    }

    private String encodings() throws IOException {
        return run("OBJECT ENCODING hash") + run("OBJECT ENCODING set") + run("OBJECT ENCODING zset");
    }

    @Test
    void noThresholdKeepsMoreThan128KibInTheHead() throws IOException {
        String value = "x".repeat(100_000);
        run("CONFIG SET hash-max-listpack-value 1gb");
        run("HSET hash a " + value);
        assertThat(run("OBJECT ENCODING hash")).contains("listpack");

        run("HSET hash b " + value);
        assertThat(run("OBJECT ENCODING hash")).contains("hashtable");
        assertThat(number("HSTRLEN hash a") + number("HSTRLEN hash b")).isEqualTo(200_000);
    }

    @Test
    void approximateTrimmingRemovesBlocksOfTheConfiguredSize() throws IOException {
        run("CONFIG SET stream-node-max-entries 4");
        for (int i = 0; i < 10; i++) {
            run("XADD stream * a b");
        }
        assertThat(number("XTRIM stream MAXLEN ~ 1")).isEqualTo(8);
    }

    @Test
    void memoryUsageGrowsWithTheValue() throws IOException {
        run("SET text " + "x".repeat(1_000));
        client.command(Stream.concat(
                        Stream.of("RPUSH", "list"), IntStream.range(0, 500).mapToObj("%0100d"::formatted))
                .toArray(String[]::new));

        assertThat(number("MEMORY USAGE text")).isEqualTo(1_004);
        assertThat(number("MEMORY USAGE list")).isBetween(50_000L, 55_000L);
        assertThat(number("MEMORY USAGE list SAMPLES 0")).isBetween(50_000L, 55_000L);
        assertThat(run("MEMORY USAGE missing")).isEqualTo("$-1\r\n");
        assertThat(run("MEMORY USAGE text SAMPLES")).startsWith("-ERR syntax");
        assertThat(run("MEMORY DOCTOR")).startsWith("-ERR only MEMORY USAGE");
    }
}
