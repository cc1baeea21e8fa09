package io.elastickv.embedded;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Fence;
import io.elastickv.api.Grant;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks the maps, watches, locks and transactions that three nodes of release 0.1.0 stored. */
final class ReleasedServicesIT extends ReleasedDataContract {
    private static final Instant LATE = Instant.parse("2100-01-01T00:00:00Z");
    private static final int KEYS = 100;
    private static final int BOUND = 50;
    private static final int WORKERS = 24;

    ReleasedServicesIT() {
        super(1, 3);
    }

    @Override
    protected void write(ElastickvNode node, Properties notes) throws InterruptedException {
        DistributedMap<String, Long> prices = prices(node);
        for (int i = 0; i < KEYS; i++) {
            prices.put("k" + i, (long) i);
            recent(node).put("k" + i, (long) i);
        }
        notes.setProperty("cursor", prices.watch().now().text());
        changePrices(prices, 0, KEYS / 2);
        node.admin().splitShard(0, node.cluster().shardOfSlot(0).slots().get(0).first() + 4000, PATIENCE);
        changePrices(prices, KEYS / 2, KEYS);
        expiring(node).withExpiry(Expiry.at(LATE)).put(1L, "late");

        try (Grant released = node.coordination().mutex("released").acquire()) {
            notes.setProperty("released", Long.toString(released.fence().token()));
        }
        Grant held = node.coordination().mutex("held").acquire();
        notes.setProperty("held", Long.toString(held.fence().token()));
        node.coordination().latch("latch", 3).countDown();
    }

    private static void changePrices(DistributedMap<String, Long> prices, int from, int to) {
        for (int i = from; i < to; i++) {
            prices.put("k" + i, i + 1000L);
            if (i % 4 == 0) {
                prices.remove("k" + i);
            }
        }
    }

    /** Each worker increments four keys in different slots, so the kill finds transactions in every phase. */
    @Override
    protected void startUnfinishedWork(ElastickvNode node, Properties notes) {
        for (int i = 0; i < WORKERS; i++) {
            int worker = i;
            Thread thread = new Thread(() -> {
                for (int count = 1; count <= 100_000; count++) {
                    incrementTogether(node, worker);
                    notes.setProperty("committed." + worker, Integer.toString(count));
                }
            });
            thread.setDaemon(true);
            thread.start();
        }
        await().atMost(PATIENCE)
                .until(() -> IntStream.range(0, WORKERS).allMatch(i -> notes.containsKey("committed." + i)));
    }

    private static void incrementTogether(ElastickvNode node, int worker) {
        DistributedMap<String, Long> counters = counters(node);
        node.store().transact(tx -> {
            long next = tx.get(counters, worker + "a").orElse(0L) + 1;
            keysOf(worker).forEach(key -> tx.put(counters, key, next));
            return next;
        });
    }

    @Override
    protected void check(ElastickvNode node, Properties notes, Source source) throws InterruptedException {
        assertThat(prices(node).snapshot()).isEqualTo(finalPrices());
        assertThat(prices(node).size()).isEqualTo(finalPrices().size());
        assertThat(expiring(node).get(1L)).contains("late");
        assertThat(node.store().get(expiring(node).storeKey(1L)).orElseThrow().expiresAt())
                .contains(LATE);
        checkBoundedMap(node);
        checkLocks(node, notes);
        if (source == Source.BACKUP) {
            checkWatchResets(node, notes);
        } else {
            checkWatchResumes(node, notes);
            assertThat(node.coordination().latch("latch", 3).count()).isEqualTo(2);
        }
        if (source != Source.STOPPED) {
            checkTransactions(node, notes, source);
        }
    }

    @Test
    void aCursorWhoseHistoryHasExpiredReceivesAllChangesOrTheWholeState() throws Exception {
        Properties notes = travelTo("killed", Duration.ofDays(365));
        ElastickvNode node = open("killed");
        List<Change<String, Long>> changes = new CopyOnWriteArrayList<>();
        try (Watch.Registration watching = resume(node, notes).listen(changes::add)) {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(replay(changes)).isEqualTo(finalPrices()));
        }
    }

    private static void checkBoundedMap(ElastickvNode node) {
        DistributedMap<String, Long> recent = recent(node);
        assertThat(recent.get("k" + (KEYS - 1))).contains(KEYS - 1L);
        assertThat(recent.snapshot())
                .hasSizeGreaterThan(BOUND / 2)
                .allSatisfy((key, value) -> assertThat(key).isEqualTo("k" + value));
        await().atMost(PATIENCE).until(() -> recent.size() < KEYS);
    }

    private static void checkLocks(ElastickvNode node, Properties notes) throws InterruptedException {
        for (String name : List.of("released", "held")) {
            long oldToken = Long.parseLong(notes.getProperty(name));
            try (Grant grant =
                    node.coordination().mutex(name).tryAcquire(PATIENCE).orElseThrow()) {
                assertThat(grant.fence().token()).isGreaterThan(oldToken);
                assertThat(writeBehind(node, new Fence(name, oldToken))).isFalse();
                assertThat(writeBehind(node, grant.fence())).isTrue();
            }
        }
    }

    private static boolean writeBehind(ElastickvNode node, Fence fence) {
        Batch write = Batch.builder()
                .require(fence)
                .put(Bytes.utf8("fenced"), Bytes.utf8("1"))
                .build();
        return node.store().execute(write).applied();
    }

    /** Every change after the cursor arrives once and in order, without a reset. */
    private static void checkWatchResumes(ElastickvNode node, Properties notes) {
        List<Change<String, Long>> changes = new CopyOnWriteArrayList<>();
        try (Watch.Registration watching = resume(node, notes).listen(changes::add)) {
            await().atMost(PATIENCE).until(() -> changes.size() >= KEYS + KEYS / 4 || hasReset(changes));
        }
        assertThat(changes).extracting(Change::kind).containsOnly(Change.Kind.PUT, Change.Kind.DELETE);
        assertThat(changes).hasSize(KEYS + KEYS / 4);
        assertThat(replay(changes)).isEqualTo(finalPrices());
    }

    private static void checkWatchResets(ElastickvNode node, Properties notes) {
        List<Change<String, Long>> changes = new CopyOnWriteArrayList<>();
        try (Watch.Registration watching = resume(node, notes).listen(changes::add)) {
            await().atMost(PATIENCE).until(() -> changes.stream().anyMatch(c -> c.kind() == Change.Kind.SYNCED));
        }
        assertThat(hasReset(changes)).isTrue();
        assertThat(replay(changes)).isEqualTo(finalPrices());
    }

    /** No transaction is partly applied, no acknowledged transaction is lost, and no key stays locked. */
    private static void checkTransactions(ElastickvNode node, Properties notes, Source source) {
        for (int worker = 0; worker < WORKERS; worker++) {
            // When the test data was generated, worker threads kept committing transactions, and each worker's final
            // number of acknowledged commits was saved in "notes". The backup was taken while the workers were still
            // running, so it may contain fewer commits. For the backup, one commit per worker is enough.
            long acknowledged = source == Source.BACKUP ? 1 : Long.parseLong(notes.getProperty("committed." + worker));
            Map<String, Long> found = counters(node).getAll(keysOf(worker));
            long count = Objects.requireNonNull(found.get(worker + "a"));
            assertThat(count).isGreaterThanOrEqualTo(acknowledged);
            assertThat(found.values()).hasSize(4).containsOnly(count);

            incrementTogether(node, worker);
            assertThat(counters(node).getAll(keysOf(worker)).values()).containsOnly(count + 1);
        }
    }

    private static Watch<String, Long> resume(ElastickvNode node, Properties notes) {
        return prices(node).watch().from(WatchCursor.of(notes.getProperty("cursor")));
    }

    private static boolean hasReset(List<Change<String, Long>> changes) {
        return changes.stream().anyMatch(change -> change.kind() == Change.Kind.RESET);
    }

    /** Applies the changes to the state that the map had at the cursor. */
    private static Map<String, Long> replay(List<Change<String, Long>> changes) {
        Map<String, Long> state = new HashMap<>();
        IntStream.range(0, KEYS).forEach(i -> state.put("k" + i, (long) i));
        for (Change<String, Long> change : changes) {
            switch (change.kind()) {
                case PUT -> state.put(change.key(), change.value());
                case DELETE, EXPIRE -> state.remove(change.key());
                case RESET -> state.clear();
                case SYNCED -> {}
            }
        }
        return state;
    }

    private static Map<String, Long> finalPrices() {
        return IntStream.range(0, KEYS).filter(i -> i % 4 != 0).boxed().collect(toMap(i -> "k" + i, i -> i + 1000L));
    }

    private static List<String> keysOf(int worker) {
        return List.of(worker + "a", worker + "b", worker + "c", worker + "d");
    }

    private static DistributedMap<String, Long> prices(ElastickvNode node) {
        return node.map("prices", Codecs.utf8(), Codecs.int64());
    }

    private static DistributedMap<String, Long> recent(ElastickvNode node) {
        return node.map("recent", Codecs.utf8(), Codecs.int64()).withMaxSize(BOUND);
    }

    private static DistributedMap<Long, String> expiring(ElastickvNode node) {
        return node.map("expiring", Codecs.int64(), Codecs.utf8());
    }

    private static DistributedMap<String, Long> counters(ElastickvNode node) {
        return node.map("counters", Codecs.utf8(), Codecs.int64());
    }
}
