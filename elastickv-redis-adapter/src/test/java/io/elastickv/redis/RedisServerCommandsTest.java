package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.redis.fake.FakeCluster;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests those server commands whose replies are not byte-identical to the replies of Redis. Monitoring tools and
 * clients use these commands.
 */
@Timeout(60)
class RedisServerCommandsTest {

    private final FakeCluster cluster = FakeCluster.single();
    private RedisAdapter adapter;
    private RawClient client;

    @BeforeEach
    void start() throws IOException {
        adapter = RedisAdapter.builder(cluster.node(0)).bind("127.0.0.1", 0).start();
        client = new RawClient(adapter.address());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        adapter.close();
        cluster.close();
    }

    @Test
    void whoWantsToRunAScriptLearnsThatThereAreNone() throws IOException {
        for (String command : new String[] {"EVAL return 0", "EVALSHA abc 0", "SCRIPT LOAD return", "eval_ro x 0"}) {
            assertThat(client.inline(command))
                    .as(command)
                    .startsWith("-ERR scripts need the Lua engine: ")
                    .contains("io.elastickv:elastickv-lua");
        }
        for (String command : new String[] {"FCALL f 0", "FUNCTION LOAD x"}) {
            assertThat(client.inline(command)).as(command).startsWith("-ERR functions are not supported: ");
        }
        client.inline("MULTI");
        assertThat(client.inline("EVAL return 0")).startsWith("-ERR scripts need the Lua engine: ");
        assertThat(client.inline("EXEC")).startsWith("-EXECABORT ");
        assertThat(client.inline("CLIENT TRACKING ON")).startsWith("-ERR client tracking is not supported: ");
    }

    @Test
    void infoHasTheSectionsAskedFor() throws IOException {
        for (String usual : new String[] {"INFO", "INFO default", "INFO cpu default"}) {
            assertThat(client.inline(usual))
                    .as(usual)
                    .contains("redis_version:", "used_cpu_user:", "used_memory:", "# Errorstats", "# Keyspace")
                    .doesNotContain("# Commandstats", "# Latencystats")
                    .containsOnlyOnce("# CPU");
        }
        for (String all : new String[] {"INFO all", "INFO everything", "INFO cpu all"}) {
            assertThat(client.inline(all))
                    .as(all)
                    .contains("redis_version:", "used_memory:", "rejected_calls=", "# Latencystats", "# Keyspace")
                    .containsOnlyOnce("# CPU");
        }
        assertThat(client.inline("INFO cpu sentinel STATS"))
                .contains("# CPU", "# Stats")
                .doesNotContain("# Memory", "# Keyspace");
    }

    @Test
    void infoTellsWhatHasComeOfEachCommand() throws IOException {
        client.inline("CONFIG RESETSTAT");
        client.inline("SET {t}a x");
        client.inline("SET {t}a 1 FOO");
        client.inline("SET {t}a");
        client.inline("INCR {t}a");
        client.inline("CLIENT GETNAME");
        client.inline("CLIENT FOO");
        client.inline("MULTI");
        client.inline("INCR {t}a");
        client.inline("GET {t}a");
        client.inline("EXEC");
        assertThat(client.inline("INFO commandstats").replaceAll("usec=\\d+,usec_per_call=\\d+\\.\\d\\d,", ""))
                .contains("\r\ncmdstat_set:calls=2,rejected_calls=1,failed_calls=1\r\n")
                .contains("\r\ncmdstat_incr:calls=2,rejected_calls=0,failed_calls=2\r\n")
                .contains("\r\ncmdstat_get:calls=1,rejected_calls=0,failed_calls=0\r\n")
                .contains("\r\ncmdstat_client|getname:calls=1,rejected_calls=0,failed_calls=0\r\n")
                .contains("\r\ncmdstat_exec:calls=1,rejected_calls=0,failed_calls=0\r\n")
                .doesNotContain("cmdstat_append");
        assertThat(client.inline("INFO errorstats")).endsWith("# Errorstats\r\nerrorstat_ERR:count=5\r\n\r\n");
        client.inline("CONFIG RESETSTAT");
        assertThat(client.inline("INFO commandstats")).doesNotContain("cmdstat_set");
    }

    @Test
    void anExecWithoutMultiIsAFailedCall() throws IOException {
        assertThat(client.inline("EXEC")).startsWith("-ERR ");
        assertThat(client.inline("INFO commandstats"))
                .containsPattern("cmdstat_exec:calls=1,\\S*rejected_calls=0,failed_calls=1\r\n");
    }

    /** The expected replies are those of Redis 7.0. */
    @Test
    void hintsTakeWhatRedisTakes() throws IOException {
        String[][] refused = {
            {"loglevel", "foo", "argument(s) must be one of the following: debug, verbose, notice, warning"},
            {"hz", "1k", "argument couldn't be parsed into an integer"},
            {"maxmemory-samples", "0", "argument must be between 1 and 2147483647 inclusive"},
            {"activerehashing", "1", "argument must be 'yes' or 'no'"},
            {"hash-max-listpack-value", "x", "argument must be a memory value"},
            {"rdbchecksum", "no", "can't set immutable config"},
        };
        for (String[] each : refused) {
            assertThat(client.command("CONFIG", "SET", each[0], each[1]))
                    .isEqualTo("-ERR CONFIG SET failed (possibly related to argument '" + each[0] + "') - " + each[2]
                            + "\r\n");
        }
        assertThat(client.command("CONFIG", "SET", "hz", "1k", "nosuch", "1"))
                .as("names are looked at before values")
                .isEqualTo("-ERR Unknown option or number of arguments for CONFIG SET - 'nosuch'\r\n");
        String[][] taken = {
            {"stream-node-max-bytes", "9223372036854775807", "stream-node-max-bytes", "9223372036854775807"},
            {"loglevel", "DEBUG", "loglevel", "debug"},
            {"hash-max-ziplist-value", "1kb", "hash-max-listpack-value", "1024"},
            {"lua-time-limit", "7", "busy-reply-threshold", "7"},
            {"slowlog-log-slower-than", "-1", "slowlog-log-slower-than", "-1"},
        };
        for (String[] each : taken) {
            assertThat(client.command("CONFIG", "SET", each[0], each[1])).isEqualTo("+OK\r\n");
            assertThat(client.command("CONFIG", "GET", each[2])).endsWith("\r\n" + each[3] + "\r\n");
        }
    }

    @Test
    void infoTellsHowLongCommandsTook() throws IOException {
        cluster.maxDelayMicros(5000);
        for (int i = 0; i < 20; i++) {
            client.inline("SET a 1");
        }
        assertThat(client.inline("INFO commandstats")).containsPattern("cmdstat_set:calls=20,usec=[1-9]\\d{2,},");
    }
}
