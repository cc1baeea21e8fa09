package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Automation;
import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ImportMode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.collection.CountedTree;
import io.elastickv.embedded.internal.collection.Keyspace;
import io.elastickv.embedded.internal.collection.Owner;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests hidden entries, waiting for changes, the removal of unused pages, and the restore of collections. */
@Timeout(300)
class HiddenEntriesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final byte THIRD = HiddenKeys.database(3);
    private static final byte FOURTH = HiddenKeys.database(4);
    private static final Bytes VALUE = Bytes.utf8("value");

    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(2)
                .drivesPlacement()
                .requestTimeout(PATIENCE)
                .startAndAwaitReady();
        await().until(() -> cluster.running().stream()
                .allMatch(node -> NodeInternals.of(node).supportsCollections()));
        if (cluster.isElastic()) {
            cluster.node(0).admin().setAutomation(Automation.REPAIRS, PATIENCE);
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void clear() {
        store().clear();
    }

    private static ConditionFactory await() {
        return Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .atMost(PATIENCE);
    }

    private static KeyValueStore store() {
        return cluster.store(0);
    }

    private static NodeInternals internals() {
        return NodeInternals.of(cluster.node(0));
    }

    private static Bytes key(byte space, String name) {
        Bytes plain = Bytes.utf8(name);
        return space == HiddenKeys.VISIBLE ? plain : HiddenKeys.of(space, KeySlot.of(plain), plain.toByteArray());
    }

    private static Set<Bytes> fill(byte space, String prefix, int count) {
        Map<Bytes, Bytes> entries = new HashMap<>();
        IntStream.range(0, count).forEach(i -> entries.put(key(space, prefix + i), VALUE));
        store().transact(transaction -> {
            entries.forEach(transaction::put);
            return true;
        });
        return entries.keySet();
    }

    private static List<Bytes> scan(byte space) {
        List<Bytes> keys = new ArrayList<>();
        ScanCursor cursor = ScanCursor.START;
        do {
            ScanPage page = internals().scan(space, cursor, 100).join();
            keys.addAll(page.keys());
            cursor = page.next();
        } while (!cursor.isStart());
        return keys;
    }

    private static long size(byte space) {
        return internals().size(space).join();
    }

    private static <T> T inKeyspace(Bytes key, Function<Keyspace, T> body) {
        return store().transact(List.of(key), transaction -> {
            Keyspace keyspace =
                    new Keyspace(transaction, () -> ThreadLocalRandom.current().nextLong());
            T result = body.apply(keyspace);
            keyspace.flush();
            return result;
        });
    }

    private static byte[] element(int number) {
        return Bytes.utf8(String.format("%0100d", number)).toByteArray();
    }

    /** Appends the numbers from {@code from} to {@code to} (exclusive) to a list. */
    private static void append(Bytes key, int from, int to) {
        inKeyspace(key, keyspace -> {
            CountedTree tree = keyspace.findOrCreate(key, ValueType.LIST).tree(0);
            IntStream.range(from, to).forEach(i -> tree.insertAt(tree.size(), new byte[0], element(i)));
            return true;
        });
    }

    private static void cutOffFirst(Bytes key, int count) {
        inKeyspace(key, keyspace -> {
            keyspace.findOrCreate(key, ValueType.LIST).tree(0).removeRange(0, count);
            return true;
        });
    }

    private static void assertList(Bytes key, int from, int to) {
        List<Integer> numbers = inKeyspace(key, keyspace -> {
            List<Integer> found = new ArrayList<>();
            keyspace.findOrCreate(key, ValueType.LIST)
                    .tree(0)
                    .from(0, false)
                    .forEachRemaining(entry -> found.add(
                            Integer.valueOf(Bytes.copyOf(entry.value()).toUtf8())));
            return found;
        });
        assertThat(numbers).isEqualTo(IntStream.range(from, to).boxed().toList());
    }

    @Test
    void eachSpaceIsScannedCountedAndClearedOnItsOwn() {
        Set<Bytes> visible = new HashSet<>(fill(HiddenKeys.VISIBLE, "{slot}", 300));
        Set<Bytes> third = new HashSet<>(fill(THIRD, "{slot}", 400));
        third.addAll(fill(THIRD, "spread", 200));
        Set<Bytes> fourth = fill(FOURTH, "{slot}", 50);
        // An ordinary key may start like a hidden key.
        Bytes lookalike = HiddenKeys.prefix(HiddenKeys.database(5), KeySlot.of(Bytes.utf8("slot")), new byte[9]);
        store().put(lookalike, VALUE);
        visible.add(lookalike);

        assertThat(store().size()).isEqualTo(301);
        assertThat(scan(HiddenKeys.VISIBLE)).containsExactlyInAnyOrderElementsOf(visible);
        assertThat(scan(THIRD)).containsExactlyInAnyOrderElementsOf(third);
        assertThat(size(THIRD)).isEqualTo(600);
        assertThat(store().randomKey().orElseThrow()).isIn(visible);
        assertThat(internals().randomKey(FOURTH).join().orElseThrow()).isIn(fourth);
        assertThat(internals().randomKey(HiddenKeys.database(6)).join()).isEmpty();

        internals().clear(HiddenKeys.database(5)).join();
        assertThat(store().size()).isEqualTo(301);
        internals().clear(HiddenKeys.VISIBLE).join();
        assertThat(store().size()).isZero();
        assertThat(store().randomKey()).isEmpty();
        assertThat(size(THIRD)).isEqualTo(600);

        internals().clear(THIRD).join();
        assertThat(scan(THIRD)).isEmpty();
        assertThat(store().size()).isZero();
        assertThat(scan(FOURTH)).containsExactlyInAnyOrderElementsOf(fourth);
        store().clear();
        assertThat(size(FOURTH)).isZero();
    }

    @Test
    void onlyAWatchOnTheSpaceSeesHiddenKeys() {
        List<Bytes> ordinary = new CopyOnWriteArrayList<>();
        List<Bytes> hidden = new CopyOnWriteArrayList<>();
        Bytes message = key(HiddenKeys.MESSAGE, "{w}message");
        Bytes visible = Bytes.utf8("{w}visible");
        try (Watch.Registration all =
                        cluster.node(1).watchPrefix(Bytes.empty()).listen(change -> record(change, ordinary));
                Watch.Registration messages = cluster.node(1)
                        .watchPrefix(HiddenKeys.prefix(HiddenKeys.MESSAGE))
                        .listen(change -> record(change, hidden))) {
            store().put(key(THIRD, "{w}other"), VALUE);
            store().put(message, VALUE);
            store().put(visible, VALUE);
            await().until(() -> ordinary.contains(visible) && hidden.contains(message));
            assertThat(ordinary).containsExactly(visible);
            assertThat(hidden).containsExactly(message);
        }
    }

    private static void record(Change<Bytes, Bytes> change, List<Bytes> keys) {
        if (change.kind() == Change.Kind.PUT) {
            keys.add(change.key());
        }
    }

    @Test
    void waitsAndCollectionsSurviveASplitAMergeAndARestart() {
        Bytes list = key(THIRD, "list");
        append(list, 0, 1_000);
        List<Bytes> keys =
                IntStream.range(0, 3_000).mapToObj(i -> Bytes.utf8("wait" + i)).toList();
        int restarted = 1;
        List<CompletableFuture<Void>> waits =
                keys.stream().map(key -> internals().awaitChange(key, 0)).toList();
        Runnable merge = cluster.splitAt(list);
        changeAndAwait(keys, waits, 0);
        merge.run();
        changeAndAwait(keys, waits, 50);
        if (cluster.isElastic()) {
            cluster.transferLeadership(cluster.shardOf(list), restarted);
        }
        cluster.stop(restarted);
        changeAndAwait(keys, waits, 100);
        cluster.restart(restarted).awaitReady(PATIENCE);
        await().until(() ->
                cluster.store(restarted).get(list, ReadConsistency.local()).isPresent());
        assertList(list, 0, 1_000);
        assertThat(waits.subList(150, waits.size())).noneMatch(CompletableFuture::isDone);

        waits.subList(151, waits.size()).forEach(wait -> wait.cancel(false));
        store().put(keys.get(150), VALUE);
        assertThat(waits.get(150)).succeedsWithin(PATIENCE);
    }

    private static void changeAndAwait(List<Bytes> keys, List<CompletableFuture<Void>> waits, int from) {
        Map<Bytes, Bytes> entries = new HashMap<>();
        keys.subList(from, from + 50).forEach(key -> entries.put(key, VALUE));
        // A transaction is repeated if the leader changes during the commit.
        await().ignoreExceptionsInstanceOf(ElastickvException.class)
                .until(() -> store().transact(transaction -> {
                    entries.forEach(transaction::put);
                    return true;
                }));
        waits.subList(from, from + 50).forEach(wait -> assertThat(wait).succeedsWithin(PATIENCE));
    }

    @Test
    void aWaitEndsForAnOutdatedVersionADeletionAnExpiryAndAClear() {
        Bytes key = key(THIRD, "waited");
        long version = store().put(key, VALUE, PutOptions.defaults()).version();
        assertThat(internals().awaitChange(key, 0)).succeedsWithin(PATIENCE);
        for (Runnable change : List.<Runnable>of(
                () -> store().delete(key),
                () -> store().expire(key, Duration.ofMillis(1)),
                () -> internals().clear(THIRD).join(),
                () -> store().clear())) {
            CompletableFuture<Void> wait = internals().awaitChange(key, version);
            // Additions reach the leader in order, so the first wait is registered when this wait has ended.
            assertThat(internals().awaitChange(key, 0)).succeedsWithin(PATIENCE);
            assertThat(wait).isNotDone();
            change.run();
            assertThat(wait).succeedsWithin(PATIENCE);
            version = store().put(key, VALUE, PutOptions.defaults()).version();
        }
    }

    @Test
    void anInternalCallExceedsThePublicLimits() {
        cluster.running()
                .forEach(node -> node.functions().registerTransaction("fill", (transaction, keys, value) -> {
                    transaction.getAll(keys);
                    keys.forEach(key -> transaction.put(key, value));
                    return Bytes.empty();
                }));
        int count = Integer.getInteger("elastickv.callKeys", 5_000);
        List<Bytes> keys =
                IntStream.range(0, count).mapToObj(i -> Bytes.utf8("key" + i)).toList();
        internals().call("fill", keys, Bytes.copyOf(element(1)), PATIENCE).join();
        assertThat(store().size()).isEqualTo(count);
        assertThatThrownBy(() -> cluster.node(0).functions().transact("fill", keys, VALUE))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void theSweeperRemovesOnlyThePagesThatNoCollectionNeeds() {
        Bytes kept = Bytes.utf8("kept");
        append(kept, 0, 300);
        long keptPages = size(HiddenKeys.PAGE);
        assertThat(keptPages).isPositive();
        Bytes deleted = Bytes.utf8("deleted");
        Bytes overwritten = key(THIRD, "overwritten");
        Bytes expired = Bytes.utf8("expired");
        Stream.of(deleted, overwritten, expired).forEach(key -> append(key, 0, 1_000));
        store().delete(deleted);
        store().put(overwritten, VALUE);
        store().expire(expired, Duration.ofMillis(1));
        await().until(() -> size(HiddenKeys.PAGE) == keptPages && size(HiddenKeys.OWNER) == 1);
        assertList(kept, 0, 300);

        append(kept, 300, 20_000);
        cutOffFirst(kept, 19_900);
        await().until(() -> size(HiddenKeys.PAGE) <= keptPages);
        assertList(kept, 19_900, 20_000);
    }

    @Test
    void collectionsAndDatabasesAreRestoredInBothModes(@TempDir Path directory) {
        Bytes list = Bytes.utf8("list");
        Bytes other = key(THIRD, "list");
        Bytes queue = key(HiddenKeys.QUEUE, "list");
        append(queue, 0, 300);
        append(list, 0, 4_000);
        append(other, 0, 300);
        store().put(key(HiddenKeys.MESSAGE, "message"), VALUE);
        long pages = size(HiddenKeys.PAGE);
        Backups backups = cluster.node(0).backups();
        Path file = directory.resolve("backup");
        assertThat(backups.exportTo(file, PATIENCE).entries()).isEqualTo(3);
        List<Bytes> scanned = new ArrayList<>();
        backups.scan(Bytes.empty(), PATIENCE, (key, value) -> scanned.add(key));
        assertThat(scanned).containsExactly(list);

        cutOffFirst(list, 100);
        append(list, 9_000, 9_500);
        assertThat(backups.importFrom(file, ImportMode.OVER_EXISTING, PATIENCE).restored())
                .isEqualTo(3);
        await().until(() -> size(HiddenKeys.PAGE) == pages && size(HiddenKeys.OWNER) == 3);
        assertList(list, 0, 4_000);

        internals().clear(HiddenKeys.VISIBLE).join();
        assertThatThrownBy(() -> backups.importFrom(file, ImportMode.INTO_EMPTY, PATIENCE))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("has keys already");
        store().clear();
        backups.importFrom(file, ImportMode.INTO_EMPTY, PATIENCE);
        append(other, 300, 400);
        assertList(list, 0, 4_000);
        assertList(other, 0, 400);
        assertList(queue, 0, 300);
        assertThat(size(HiddenKeys.MESSAGE)).isZero();
    }

    @Test
    void aFailedImportLeavesNothingBehind(@TempDir Path directory) {
        // An import reports its progress after the first 4 MiB of ordinary entries, before any collection is complete.
        Bytes first = HiddenKeys.of(THIRD, 0, new byte[] {1});
        append(first, 0, 300);
        store().put(HiddenKeys.of(THIRD, KeySlot.COUNT - 1, new byte[] {1}), Bytes.copyOf(new byte[5 << 20]));
        Backups backups = cluster.node(0).backups();
        Path file = directory.resolve("backup");
        backups.exportTo(file, PATIENCE);
        store().clear();

        AtomicInteger reports = new AtomicInteger();
        assertThatThrownBy(() -> backups.importFrom(file, ImportMode.INTO_EMPTY, PATIENCE, progress -> {
                    if (progress.stage() == Backups.Progress.Stage.IMPORTING && reports.incrementAndGet() == 2) {
                        throw new IllegalStateException("cancelled");
                    }
                }))
                .isInstanceOf(OutcomeUnknownException.class);
        await().until(() -> size(HiddenKeys.OWNER) + size(HiddenKeys.PAGE) + size(HiddenKeys.IMPORT) == 0);
        assertThat(store().get(first)).isEmpty();
    }

    @Test
    void thePagesOfAnImportAreKeptUntilItsMarkerIsGone() {
        Bytes marker = HiddenKeys.of(HiddenKeys.IMPORT, 0, new byte[8]);
        Bytes deleted = Bytes.utf8("deleted");
        int slot = KeySlot.of(deleted);
        Bytes page = HiddenKeys.of(
                HiddenKeys.PAGE, slot, ByteBuffer.allocate(9).putLong(7).array());
        store().put(marker, Bytes.empty());
        store().put(Owner.key(slot, 7), marker);
        store().put(page, VALUE);
        // The removal of another collection in the same slot shows that the sweeper has examined the slot.
        append(deleted, 0, 300);
        store().delete(deleted);
        await().until(() -> size(HiddenKeys.OWNER) == 1);
        assertThat(store().get(page)).isPresent();

        store().delete(marker);
        await().until(() -> size(HiddenKeys.OWNER) == 0 && size(HiddenKeys.PAGE) == 0);
    }
}
