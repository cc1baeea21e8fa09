package io.elastickv.embedded;

import static io.elastickv.embedded.ReleasedCollections.MANY;
import static io.elastickv.embedded.ReleasedContents.LIFETIME;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Properties;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The Redis keys in released data. Each type has a small key and a key of many pages. */
final class ReleasedRedisKeys {
    private static final List<Integer> SIZES = List.of(3, MANY.size());
    private static final int ENTRIES = 250;

    private final RedisSession redis;

    ReleasedRedisKeys(RedisSession redis) {
        this.redis = redis;
    }

    void write(Properties notes) {
        redis.call("MSET text hello counter 41");
        redis.call("SET expiring soon EX " + LIFETIME.toSeconds());
        redis.call("SETBIT bits:small 7 1");
        redis.call("SETBIT bits:paged 1000000 1");
        redis.call("SETBIT bits:paged 9 1");
        redis.call("HSET hash:expiring f v");
        redis.call("EXPIRE hash:expiring " + LIFETIME.toSeconds());
        for (int size : SIZES) {
            redis.call("HSET hash:" + size + " " + words(size, i -> MANY.get(i) + " " + i));
            redis.call("RPUSH list:" + size + " " + words(size, MANY::get));
            redis.call("SADD set:" + size + " " + words(size, MANY::get));
            redis.call("ZADD zset:" + size + " " + words(size, i -> i + ".5 " + MANY.get(i)));
        }
        redis.call("SADD integers 3 1 2");

        IntStream.rangeClosed(1, ENTRIES).forEach(i -> redis.call("XADD stream " + i + "-0 n " + i));
        redis.call("XDEL stream " + ENTRIES + "-0");
        redis.call("XGROUP CREATE stream workers 0");
        redis.call("XREADGROUP GROUP workers ann COUNT 2 STREAMS stream >");
        redis.call("XREADGROUP GROUP workers bob COUNT 1 STREAMS stream >");
        redis.call("XACK stream workers 1-0");
        redis.call("XGROUP CREATE stream:empty idle $ MKSTREAM");

        notes.setProperty("script", redis.jedis.scriptLoad("return redis.call('INCR', KEYS[1])"));
        redis.call("SELECT 5");
        redis.call("SET text other");
        redis.call("RPUSH list " + words(MANY.size(), MANY::get));
    }

    void check(Properties notes) {
        expect("MGET text counter expiring", "[hello 41 soon]");
        expect("TTL text", "-1");
        for (String key : List.of("expiring", "hash:expiring")) {
            assertThat(redis.jedis.ttl(key)).isBetween(1L, LIFETIME.toSeconds());
        }
        expect("GETBIT bits:small 7", "1");
        expect("STRLEN bits:paged", "125001");
        expect("BITCOUNT bits:paged", "2");
        expect("BITPOS bits:paged 1 2", "1000000");
        for (int size : SIZES) {
            assertThat(redis.jedis.hgetAll("hash:" + size))
                    .isEqualTo(IntStream.range(0, size).boxed().collect(Collectors.toMap(MANY::get, String::valueOf)));
            expect("LRANGE list:" + size + " 0 -1", "[" + words(size, MANY::get) + "]");
            assertThat(redis.jedis.smembers("set:" + size)).containsExactlyInAnyOrderElementsOf(MANY.subList(0, size));
            expect(
                    "ZRANGE zset:" + size + " 0 -1 WITHSCORES",
                    "[" + words(size, i -> MANY.get(i) + " " + i + ".5") + "]");
        }
        assertThat(redis.jedis.smembers("integers")).containsExactlyInAnyOrder("1", "2", "3");

        expect("XRANGE stream - +", "[" + words(ENTRIES - 1, i -> "[" + (i + 1) + "-0 [n " + (i + 1) + "]]") + "]");
        expect("XPENDING stream workers", "[2 2-0 3-0 [[ann 1] [bob 1]]]");
        assertThat(redis.call("XINFO GROUPS stream:empty")).contains("name idle");

        expect("SCRIPT EXISTS " + notes.getProperty("script"), "[1]");
        redis.call("SELECT 5");
        expect("DBSIZE", "2");
        expect("GET text", "other");
        expect("LRANGE list 0 -1", "[" + words(MANY.size(), MANY::get) + "]");
    }

    void keepUsing(Properties notes) {
        expect("EVALSHA " + notes.getProperty("script") + " 1 counter", "42");
        expect("APPEND text !", "6");
        expect("PERSIST expiring", "1");
        expect("SETBIT bits:paged 1000000 0", "1");
        for (int size : SIZES) {
            expect("HINCRBY hash:" + size + " " + MANY.get(2) + " 5", "7");
            expect("LINSERT list:" + size + " BEFORE " + MANY.get(2) + " new", "" + (size + 1));
            expect("LINDEX list:" + size + " 2", "new");
            expect("SREM set:" + size + " " + words(size, MANY::get), "" + size);
            expect("ZPOPMIN zset:" + size, "[" + MANY.get(0) + " 0.5]");
        }
        expect("XADD stream " + ENTRIES + "-* n new", ENTRIES + "-1");
        expect("XREADGROUP GROUP workers ann COUNT 1 STREAMS stream >", "[[stream [[4-0 [n 4]]]]]");
        expect("XCLAIM stream workers ann 0 3-0 JUSTID", "[3-0]");
        expect("XACK stream workers 2-0 3-0 4-0", "3");
        redis.call("SELECT 5");
        expect("MOVE list 0", "1");
    }

    private void expect(String command, String reply) {
        assertThat(redis.call(command)).as(command).isEqualTo(reply);
    }

    private static String words(int count, IntFunction<String> word) {
        return IntStream.range(0, count).mapToObj(word).collect(Collectors.joining(" "));
    }
}
