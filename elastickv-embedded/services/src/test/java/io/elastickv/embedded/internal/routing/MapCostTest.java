package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.map.MapFormat;
import io.elastickv.embedded.internal.map.MapServices;
import io.elastickv.embedded.internal.map.StoreMap;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the queries that operations on a map send to two shards. A query lists at most 1,000 keys. */
final class MapCostTest {
    private static final int SHARDS = 2;
    private static final int BATCH = 2_000;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private StoreFixture fixture;
    private DistributedMap<String, Long> map;

    @BeforeEach
    void open(@TempDir Path directory) {
        fixture = new StoreFixture(directory).open();
        var bounds = new SizeBounds("n1", fixture.store, null);
        var policies = fixture.policies(bounds, Map.of());
        var services =
                new MapServices(null, null, null, null, bounds, policies, null, Runnable::run, Runnable::run, null);
        map = new StoreMap<>(fixture.store, services, new MapFormat<>("m", Codecs.utf8(), Codecs.int64()));
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    /**
     * Writes {@code count} entries in batches. Each entry's value is its position in the write order; the order within
     * one batch is not defined.
     */
    private void fill(int count, IntFunction<String> keys) {
        for (int from = 0; from < count; from += BATCH) {
            Map<Bytes, Bytes> batch = new HashMap<>();
            for (int i = from; i < Math.min(count, from + BATCH); i++) {
                batch.put(map.storeKey(keys.apply(i)), Codecs.int64().encode((long) i));
            }
            fixture.store.blocking().putAll(batch);
        }
        fixture.longReads.set(0);
    }

    @Test
    void theSizeOfALargeMapTakesOneQueryPerShard() {
        fill(110_000, i -> "{tenant}" + i);

        assertThat(map.size()).isEqualTo(110_000);
        assertThat(fixture.longReads).hasValue(SHARDS);
    }

    @Test
    void theSizeExcludesExpiredEntriesThatAreNotRemovedYet() {
        fill(10, i -> "k" + i);
        map.withExpiry(Expiry.after(Duration.ofMillis(50))).put("k3", 3L);
        map.withExpiry(Expiry.after(Duration.ofHours(1))).put("k4", 4L);

        await().until(() -> map.size() == 9);
    }

    /**
     * Tests that a leader can count a map's entries starting at a key in the middle of a slot. The previous release
     * counts page by page. During an upgrade, a leader of this release may therefore be asked for the next page, which
     * can start in the middle of a slot.
     */
    @Test
    void aCountCanContinueInTheMiddleOfASlot() {
        int slot = KeySlot.of(Bytes.utf8("b"));
        assertThat(KeySlot.of(Bytes.utf8("c"))).isBetween(slot + 1, 8191);
        fill(20, i -> (i < 10 ? "{b}" : "{c}") + i);
        map.withExpiry(Expiry.after(Duration.ofMillis(50))).put("{b}9", 9L);
        byte[] after = map.storeKey("{b}3").toByteArray();
        var query = new SlotQuery.Entries(slot, after, 8191, ReservedKeys.mapPrefix("m"), Detail.COUNT);

        await().until(() ->
                fixture.store.read(query, SlotAnswer.Entries.class).join().count() == 5 + 10);
    }

    @Test
    void aPrefixWithAHashTagIsReadFromOneShard() {
        fill(100, i -> List.of("{ann}", "{}", "{an").get(i % 3) + i);

        assertThat(map.entries("{ann}").iterator()).toIterable().hasSize(34);
        assertThat(fixture.longReads).hasValue(1);
        assertThat(map.entries("{}")).hasSize(33);
        assertThat(map.entries("{an")).hasSize(67);
    }

    @Test
    void theEntrySetFindsAnEntryWithoutListingTheMap() {
        fill(10, i -> "k" + i);
        var entries = map.asMap().entrySet();

        assertThat(entries.contains(Map.entry("k1", 1L))).isTrue();
        assertThat(entries.remove(Map.entry("k1", 2L))).isFalse();
        assertThat(entries.remove(Map.entry("k1", 1L))).isTrue();
        assertThat(fixture.longReads).hasValue(0);
    }

    @Test
    void writesFarBelowTheBoundRarelyCountTheMap() {
        var bounded = map.withMaxSize(1_000_000);
        long beganNanos = System.nanoTime();
        await().pollInterval(Duration.ofMillis(20))
                .during(Duration.ofSeconds(1))
                .until(() -> bounded.put("k", 1L) > 0);

        // The first write makes the node count the map's entries. Later writes cause at most one more count every two
        // seconds.
        long counts = fixture.longReads.get() / SHARDS;
        assertThat(counts)
                .isLessThanOrEqualTo(
                        1 + Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds() / 2);
    }

    @Test
    void aFewWritesToAnEmptyMapStillDetectThatOthersHaveFilledIt() {
        var bounded = map.withMaxSize(1_000);
        bounded.put("first", 0L);
        await().until(() -> fixture.longReads.get() == SHARDS);
        fill(2_000, i -> "k" + i);
        bounded.put("last", 0L);

        await().atMost(PATIENCE).until(() -> map.size() <= 1_000);
    }

    @Test
    void evictionListsEvenlySpreadKeysAboutOnce() {
        fill(80_000, i -> "k" + i);

        int reads = evictDownTo(79_000);
        assertThat(reads).isLessThan(120);
        assertThat(oldestKept()).isGreaterThanOrEqualTo(8_900 - 2 * BATCH);
    }

    @Test
    void evictionFindsTheOldestEntriesInAPartitionOutsideTheSampledSlots() {
        // Put most of the old entries into a slot that the eviction's first sample misses. That sample reads only the
        // first slots of each shard, whereas the hash tag {c} selects a slot near the end of a shard's range. So give
        // that tag to 15,000 of the 20,000 oldest keys.
        assertThat(KeySlot.of(Bytes.utf8("c"))).isBetween(7_000, 8_191);
        fill(40_000, i -> i < 20_000 && i % 4 > 0 ? "{c}" + i : "k" + i);

        // Eviction estimates a cutoff age from a sample, and removes all older entries. The entries were written in
        // batches of 2,000. A batch's keys with the hash tag {c} all have the same age, so they are evicted together.
        // The size limit of 39,900 aims the eviction at the middle of the second batch of entries. Even if the
        // eviction's estimate is slightly off, the third batch then survives.
        evictDownTo(39_900);
        assertThat(map.asMap().entrySet())
                .filteredOn(entry -> KeySlot.of(map.storeKey(entry.getKey())) <= 8_191 && entry.getValue() < 10_000)
                .allMatch(entry -> entry.getValue() >= BATCH);
        assertThat(map.entries("{c}"))
                .filteredOn(entry -> entry.getValue() >= 3 * BATCH)
                .hasSize(10_500);
    }

    /** Starts an eviction and waits until the eviction ends. Returns the number of queries that the eviction sent. */
    private int evictDownTo(int maxSize) {
        map.withMaxSize(maxSize).put("newest", Long.MAX_VALUE);
        int[] polls = {0};
        await().atMost(PATIENCE).until(() -> {
            polls[0]++;
            return map.size() <= maxSize;
        });
        byte[] lock = Bytes.utf8("ekv.eviction:m").toByteArray();
        var tryLock =
                new LeaseCommand(KeySlot.of(lock), lock, LeaseCommand.Action.TRY, new Ticket(1, 1, 1, 10_000, "n1"));
        await().atMost(PATIENCE)
                .until(() -> ((CoordinationResult.Leased)
                                        fixture.store.write(tryLock).join())
                                .token()
                        > 0);
        int reads = fixture.longReads.get() - SHARDS * polls[0];
        assertThat(map.size()).isBetween(maxSize * 89L / 100, maxSize * 92L / 100);
        return reads;
    }

    private long oldestKept() {
        return map.asMap().values().stream().mapToLong(Long::longValue).min().orElseThrow();
    }
}
