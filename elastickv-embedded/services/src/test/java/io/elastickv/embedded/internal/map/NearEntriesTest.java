package io.elastickv.embedded.internal.map;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.NearCacheStatistics;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NearEntriesTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long NEVER = Long.MAX_VALUE;
    private static final NearCacheOptions DEFAULTS = NearCacheOptions.defaults();

    private final AtomicLong clock = new AtomicLong(-5 * SECOND);
    private NearEntries<String> entries = new NearEntries<>(DEFAULTS, clock::get);

    private NearEntries<String>.Load begin(String key) {
        return entries.beginLoad(Bytes.utf8(key), key);
    }

    private void load(String key, int bytes) {
        begin(key).complete(Optional.of("value"), bytes, NEVER);
    }

    private boolean isCached(String key) {
        Optional<String> byAlias = entries.findByAlias(key);
        assertThat(entries.find(Bytes.utf8(key))).isEqualTo(byAlias);
        return byAlias != null;
    }

    private NearCacheStatistics statistics() {
        return entries.statistics(0, 0);
    }

    @Test
    void aLoadThatOverlapsAnInvalidationIsNotCached() {
        var slow = begin("k");
        assertThat(isCached("k")).isFalse();
        entries.invalidate(Bytes.utf8("k"));
        var later = begin("k");
        slow.complete(Optional.of("old"), 3, NEVER);
        assertThat(isCached("k")).isFalse();
        later.complete(Optional.of("new"), 3, NEVER);
        assertThat(entries.findByAlias("k")).contains("new");

        clock.addAndGet(11 * SECOND);
        var reload = begin("k");
        entries.invalidateAll();
        reload.complete(Optional.of("old"), 3, NEVER);
        assertThat(isCached("k")).isFalse();
        assertThat(statistics()).isEqualTo(new NearCacheStatistics(0, 0, 0, 1, 0, 0));
    }

    @Test
    void theStalenessLimitCountsFromTheStartOfTheLoad() {
        var load = begin("k");
        clock.addAndGet(4 * SECOND);
        load.complete(Optional.of("value"), 5, NEVER);
        clock.addAndGet(6 * SECOND - 1);
        assertThat(isCached("k")).isTrue();
        clock.incrementAndGet();
        assertThat(isCached("k")).isFalse();
        load("k", 5);
        assertThat(isCached("k")).isTrue();
        assertThat(statistics().entries()).isOne();
    }

    @Test
    void anEntryIsNotReturnedAfterItsExpiryInTheCluster() {
        begin("k").complete(Optional.of("value"), 5, SECOND);
        clock.addAndGet(SECOND - 1);
        assertThat(isCached("k")).isTrue();
        clock.incrementAndGet();
        assertThat(isCached("k")).isFalse();
        begin("k").complete(Optional.of("value"), 5, -1);
        assertThat(statistics().entries()).isZero();
    }

    @Test
    void hitsByAliasKeepAnEntryFromExpiringAfterAccess() {
        entries = new NearEntries<>(DEFAULTS.withExpireAfterAccess(Duration.ofSeconds(3)), clock::get);
        load("used", 5);
        load("idle", 5);
        for (int i = 0; i < 4; i++) {
            clock.addAndGet(2 * SECOND);
            assertThat(entries.findByAlias("used")).isNotNull();
        }
        assertThat(isCached("idle")).isFalse();
        assertThat(statistics().evictions()).isOne();
    }

    @Test
    void theLimitsOnEntriesAndBytesBothHold() {
        entries = new NearEntries<>(DEFAULTS.withMaxEntries(100).withMaxBytes(100_001), clock::get);
        IntStream.range(0, 1_000).forEach(i -> load("small" + i, 1));
        assertThat(statistics().entries()).isEqualTo(100);
        assertThat(IntStream.range(0, 1_000).filter(i -> isCached("small" + i))).hasSize(100);

        entries.invalidateAll();
        IntStream.range(0, 1_000).forEach(i -> load("large" + i, 9_000));
        load("huge", 200_000);
        assertThat(isCached("huge")).isFalse();
        assertThat(statistics().bytes()).isBetween(50_000L, 100_001L);
    }

    @Test
    void aWriterNeverReadsAnOlderValueWhileOtherThreadsLoad() {
        entries = new NearEntries<>(DEFAULTS.withMaxEntries(2), clock::get);
        AtomicInteger stored = new AtomicInteger();
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> loader = CompletableFuture.runAsync(() -> {
            for (int i = 0; !done.get(); i++) {
                begin("k").complete(Optional.of(Integer.toString(stored.get())), 1, NEVER);
                load("other" + i % 3, 1);
            }
        });
        try {
            for (int i = 0; i < 200_000; i++) {
                String written = Integer.toString(stored.incrementAndGet());
                if (i % 2 == 0) {
                    entries.invalidate(Bytes.utf8("k"));
                } else {
                    entries.invalidateAll();
                }
                Optional<String> read = entries.findByAlias("k");
                if (read != null) {
                    assertThat(read).contains(written);
                }
            }
        } finally {
            done.set(true);
            loader.join();
        }
    }
}
