package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.redis.fake.FakeCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests expiry in transactions when the adapter's clock is wrong. Only the store's clock may matter, and that clock is
 * fixed in these tests.
 */
@Timeout(60)
class RedisTransactionClocksTest {

    private static final long NOW = 1_800_000_000_000L;

    private final FakeCluster cluster = new FakeCluster(1, 1, InstantSource.fixed(Instant.ofEpochMilli(NOW)));

    @AfterEach
    void closeCluster() {
        cluster.close();
    }

    /**
     * Runs {@code before}, then {@code commands} in a transaction, and then {@code after}. Returns the replies to
     * {@code EXEC} and to {@code after}.
     */
    private String replies(int aheadSeconds, String before, String commands, String after) throws IOException {
        InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(NOW + 1000L * aheadSeconds));
        try (RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .clock(clock)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            assertThat(client.inline(before)).isEqualTo("+OK\r\n");
            client.inline("MULTI");
            for (String command : commands.split("; ")) {
                assertThat(client.inline(command)).isEqualTo("+QUEUED\r\n");
            }
            return (client.inline("EXEC") + client.inline(after)).replace("\r\n", " ");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {60, -60})
    void aKeyTakesItsExpiryAlong(int aheadSeconds) throws IOException {
        assertThat(replies(aheadSeconds, "SET {t}a v EX 30", "RENAME {t}a {t}b; COPY {t}b {t}c; GET {t}c", "PTTL {t}c"))
                .isEqualTo("*3 +OK :1 $1 v :30000 ");
        assertThat(replies(aheadSeconds, "SET {t}x v", "SETEX {t}a 30 v; RENAME {t}a {t}b", "PTTL {t}b"))
                .isEqualTo("*2 +OK +OK :30000 ");
    }

    @ParameterizedTest
    @ValueSource(ints = {60, -60})
    void aTimeIsToComeOrNotAsTheStoreSays(int aheadSeconds) throws IOException {
        long soon = NOW / 1000 + 30;
        long past = NOW / 1000 - 30;
        assertThat(replies(aheadSeconds, "SET {t}a v", "EXPIREAT {t}a " + soon, "TTL {t}a"))
                .isEqualTo("*1 :1 :30 ");
        assertThat(replies(aheadSeconds, "SET {t}a v", "EXPIREAT {t}a " + past, "TTL {t}a"))
                .isEqualTo("*1 :1 :-2 ");
        assertThat(replies(
                        aheadSeconds,
                        "SET {t}a v EX 9",
                        "SET {t}a v EXAT " + past + "; GET {t}a; TTL {t}a",
                        "GET {t}a"))
                .isEqualTo("*3 +OK $-1 :-2 $-1 ");
    }

    @ParameterizedTest
    @ValueSource(ints = {60, -60})
    void expiriesAreToldAndComparedByTheStoresTime(int aheadSeconds) throws IOException {
        assertThat(replies(
                        aheadSeconds,
                        "SET {t}a 1 EX 30",
                        "INCR {t}a; PTTL {t}a; EXPIRE {t}a 20 GT; EXPIRE {t}a 40 LT; EXPIRE {t}a 40 GT; PTTL {t}a;"
                                + " PEXPIRETIME {t}a",
                        "PTTL {t}a"))
                .isEqualTo("*7 :2 :30000 :0 :0 :1 :40000 :" + (NOW + 40_000) + " :40000 ");
        assertThat(replies(aheadSeconds, "SET {t}a 1 EX 30", "PTTL {t}a; GET {t}a", "PTTL {t}a"))
                .isEqualTo("*2 :30000 $1 1 :30000 ");
    }

    /**
     * Tests a race in which a key must not be lost. While one client renames or copies the key, another client extends
     * the key's expiry, and then the original expiry time passes.
     */
    @ParameterizedTest
    @ValueSource(strings = {"RENAME {t}a {t}b", "COPY {t}a {t}b", "MULTI; RENAME {t}a {t}b; EXEC"})
    void aKeyThatLivesOnIsNotLostOnTheWay(String commands) throws IOException {
        AtomicLong now = new AtomicLong(NOW);
        try (FakeCluster moving = new FakeCluster(1, 1, () -> Instant.ofEpochMilli(now.get()));
                RedisAdapter adapter = RedisAdapter.builder(moving.node(0))
                        .bind("127.0.0.1", 0)
                        .clock(() -> Instant.ofEpochMilli(now.get()))
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            client.inline("SET {t}a v PX 50");
            AtomicInteger operations = new AtomicInteger();
            moving.failure(() -> {
                if (operations.getAndIncrement() == 1) {
                    moving.node(0)
                            .asyncStore()
                            .expire(Bytes.utf8("{t}a"), Duration.ofMinutes(1))
                            .join();
                    now.addAndGet(60);
                }
                return null;
            });
            for (String command : commands.split("; ")) {
                assertThat(client.inline(command)).doesNotStartWith("-");
            }
            assertThat(operations.get()).isGreaterThan(2);
            assertThat(client.inline("GET {t}b")).isEqualTo("$1\r\nv\r\n");
            assertThat(client.inline("PTTL {t}b")).isEqualTo(":59940\r\n");
        }
    }
}
