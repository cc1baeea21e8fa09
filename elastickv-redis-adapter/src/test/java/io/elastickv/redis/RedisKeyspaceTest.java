package io.elastickv.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.Keyspace;
import io.elastickv.embedded.internal.collection.SetValue;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests databases, types and commands across slots on a real node. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisKeyspaceTest {

    private static final Map<String, List<String>> PLACEHOLDERS = Map.of(
            "K", List.of("a", "b", "c", "{a}d"),
            "V", List.of("", "1", "-7", "12.5", "ohmytext", "mynewtext", "abcabba", "cbabac"),
            "D", List.of("0", "0", "1", "15", "16", "x"),
            "N", List.of("0", "2", "-1", "x"),
            "T", List.of("33177117420", "33177117421", "1", "-5"),
            "C", List.of("NX", "XX", "GT", "LT"),
            "O", List.of("NX", "XX", "GET", "KEEPTTL"));

    private static final List<String> TEMPLATES = List.of(("GET K,SET K V,SET K V O,SET K V O O,SET K V EXAT T,"
                    + "GETDEL K,GETSET K V,GETEX K EXAT T,GETEX K PERSIST,SETNX K V,MGET K K K,MSET K V K V,"
                    + "MSETNX K V K V,APPEND K V,STRLEN K,SETRANGE K N V,GETRANGE K N N,INCR K,DECRBY K N,"
                    + "INCRBYFLOAT K V,DEL K K,EXISTS K K,TYPE K,EXPIREAT K T,EXPIREAT K T C C,EXPIRETIME K,PERSIST K,"
                    + "RENAME K K,RENAMENX K K,COPY K K,COPY K K DB D REPLACE,MOVE K D,SELECT D,LCS K K,LCS K K LEN,"
                    + "LCS K K IDX MINMATCHLEN N WITHMATCHLEN")
            .split(","));

    private RawClient client;

    @BeforeEach
    void connect() throws IOException {
        client = SharedNode.connectAndFlush();
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    /** Sends commands that are separated by semicolons, and returns their replies on one line. */
    private String run(String commands) throws IOException {
        StringBuilder replies = new StringBuilder();
        for (String command : commands.split("; ")) {
            replies.append(client.inline(command));
        }
        return replies.toString()
                .replace("+QUEUED\r\n", "")
                .replace("\r\n", " ")
                .trim();
    }

    private static void createSet(String name) {
        SharedNode.node().store().transact(transaction -> {
            Keyspace keyspace = new Keyspace(transaction, new Random(1)::nextLong);
            SetValue.findOrCreate(keyspace, Bytes.utf8(name)).add(new byte[] {'7'});
            keyspace.flush();
            return true;
        });
    }

    @Test
    void randomCommandsAndTransactionsGetTheRepliesOfRedis() throws Exception {
        Differential.Generator commands = Differential.templates(TEMPLATES, PLACEHOLDERS, Set.of());
        Differential.compare(1500, random -> switch (random.nextInt(20)) {
            case 0 -> new String[] {"MULTI"};
            case 1, 2 -> new String[] {"EXEC"};
            default -> commands.next(random);
        });
    }

    @Test
    void stringCommandsNeitherShowNorDestroyACollection() throws IOException {
        createSet("s");
        for (String command : ("GET s,GETDEL s,GETSET s v,SET s v GET,GETEX s EX 1,APPEND s v,STRLEN s,GETRANGE s 0 -1,"
                        + "SETRANGE s 0 v,INCR s,INCRBYFLOAT s 1")
                .split(",")) {
            assertThat(run(command)).as(command).startsWith("-WRONGTYPE ");
            assertThat(run("MULTI; " + command + "; EXEC")).as(command).startsWith("+OK *1 -WRONGTYPE ");
        }
        assertThat(run("MGET s; SETNX s v; TTL s; TYPE s; OBJECT ENCODING s"))
                .isEqualTo("*1 $-1 :0 :-1 +set $6 intset");
        assertThat(run("SET t v; SCAN 0 TYPE set; SCAN 0 TYPE string"))
                .isEqualTo("+OK *2 $1 0 *1 $1 s *2 $1 0 *1 $1 t");
        assertThat(run("RENAME s t; MOVE t 3; SELECT 3; TYPE t; SET t v; GET t"))
                .isEqualTo("+OK :1 +OK +set +OK $1 v");
    }

    @Test
    void theBytesOfAHeadAreAnOrdinaryString() throws IOException {
        createSet("s");
        byte[] bytes = SharedNode.node()
                .store()
                .get(Bytes.utf8("s"))
                .orElseThrow()
                .value()
                .toByteArray();
        String head = new String(bytes, ISO_8859_1);
        String bulk = "$" + head.length() + "\r\n" + head + "\r\n";
        for (String command : List.of("SET", "MSET", "SETNX", "APPEND", "GETSET")) {
            client.command("DEL", "s");
            client.command(command, "s", head);
            assertThat(run("TYPE s; STRLEN s")).as(command).isEqualTo("+string :" + head.length());
            assertThat(client.command("GET", "s")).isEqualTo(bulk);
            assertThat(client.command("MGET", "s")).isEqualTo("*1\r\n" + bulk);
        }
    }

    @Test
    void aClientCannotNameAHiddenKey() throws IOException {
        String key = new String(HiddenKeys.of(HiddenKeys.PAGE, 0, new byte[1]).toByteArray(), ISO_8859_1);
        assertThat(client.command("SET", key, "v")).startsWith("-ERR invalid key");
        assertThat(client.command("MGET", "a", key)).startsWith("-ERR invalid key");
        assertThat(client.command("RENAME", "a", key)).startsWith("-ERR invalid key");
    }

    @Test
    void eachDatabaseHasItsOwnKeys() throws IOException {
        run("SET zero 0; SELECT 1; SET one 1; SELECT 15; MSET a 1 b 2");
        assertThat(run("INFO keyspace")).contains("db0:keys=1,", "db1:keys=1,", "db15:keys=2,");
        assertThat(run("CLIENT INFO")).contains(" db=15 ");
        assertThat(run("SELECT 1; DBSIZE; KEYS *; SCAN 0; RANDOMKEY; GET zero"))
                .isEqualTo("+OK :1 *1 $3 one *2 $1 0 *1 $3 one $3 one $-1");
        assertThat(run("FLUSHDB; DBSIZE; RESET; KEYS *")).isEqualTo("+OK :0 +RESET *1 $4 zero");
        assertThat(run("FLUSHDB; DBSIZE; SELECT 15; DBSIZE")).isEqualTo("+OK :0 +OK :2");
        assertThat(run("SELECT 0; FLUSHALL; SELECT 15; DBSIZE")).isEqualTo("+OK +OK +OK :0");
    }

    @Test
    void pipelinedCommandsUseTheDatabaseThatWasSelectedWhenTheyArrived() throws IOException {
        client.send("APPEND k a\r\nAPPEND k a\r\nSELECT 1\r\nAPPEND k b\r\nSELECT 0\r\nAPPEND k a\r\n");
        StringBuilder replies = new StringBuilder();
        for (int i = 0; i < 6; i++) {
            replies.append(client.reply().trim());
        }
        assertThat(replies).hasToString(":1:2+OK:1+OK:3");
    }

    @Test
    void watchCoversKeysOfSeveralSlotsAndDatabases() throws IOException {
        try (RawClient other = SharedNode.connect()) {
            run("SELECT 2; WATCH a b; SELECT 0");
            other.inline("SET b 1");
            assertThat(run("MULTI; SET c 1; EXEC")).isEqualTo("+OK *1 +OK");
            run("SELECT 2; WATCH a b; SELECT 0");
            other.inline("MOVE b 2");
            assertThat(run("MULTI; SET c 2; FLUSHDB; EXEC; GET c")).isEqualTo("+OK *-1 $1 1");
        }
    }

    @Test
    void commandsOnAWholeDatabaseMayStartOrEndATransaction() throws IOException {
        assertThat(run("SET old 1; MULTI; FLUSHDB; SET a 1; PING; SET b 2; DBSIZE; EXEC"))
                .isEqualTo("+OK +OK *5 +OK +OK +PONG +OK :2");
        assertThat(run("MULTI; INCR a; INFO keyspace; INCR a; EXEC")).matches("\\+OK \\*3 :2 .*db0:keys=2.* :3");
        assertThat(run("WATCH a; MULTI; FLUSHDB; SET a 1; EXEC; DBSIZE"))
                .matches("\\+OK \\+OK -ERR Command not allowed .* -EXECABORT .* :2");
    }

    @Test
    void closingOneAdapterDoesNotAffectAnotherOnTheSameNode() throws IOException {
        RedisAdapter.builder(SharedNode.node()).bind("127.0.0.1", 0).start().close();
        assertThat(run("MULTI; APPEND a x; APPEND b yz; EXEC")).isEqualTo("+OK *2 :1 :2");
    }

    @Test
    void unsupportedCommandsNameTheirFeature() throws IOException {
        assertThat(run("GEOADD k 1 1 m")).startsWith("-ERR geospatial commands are not supported");
        assertThat(run("SLOWLOG GET")).startsWith("-ERR SLOWLOG and LATENCY are not supported");
        assertThat(run("BGSAVE")).startsWith("-ERR RDB and AOF files are not supported");
    }
}
