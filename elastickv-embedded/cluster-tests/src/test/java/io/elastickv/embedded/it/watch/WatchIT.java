package io.elastickv.embedded.it.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WatchIT extends ServicesFixture {
    /** A subscriber that requests an event only when the test asks for the event. */
    private static final class Reader<K, V> implements Flow.Subscriber<Change<K, V>>, AutoCloseable {
        final BlockingQueue<Change<K, V>> changes = new LinkedBlockingQueue<>();
        final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
        final CompletableFuture<Throwable> error = new CompletableFuture<>();

        Reader(Watch<K, V> watch) {
            watch.subscribe(this);
        }

        Change<K, V> next() throws InterruptedException {
            assertThat(changes).as("more than was asked for").isEmpty();
            subscription.join().request(1);
            return Objects.requireNonNull(changes.poll(30, TimeUnit.SECONDS), error::toString);
        }

        @Override
        public void onSubscribe(Flow.Subscription given) {
            subscription.complete(given);
        }

        @Override
        public void onNext(Change<K, V> change) {
            changes.add(change);
        }

        @Override
        public void onError(Throwable failure) {
            error.complete(failure);
        }

        @Override
        public void onComplete() {
            error.complete(new AssertionError("completed"));
        }

        @Override
        public void close() {
            subscription.join().cancel();
        }
    }

    @Test
    void aKeysWritesDeletesAndExpiriesComeInOrder() throws Exception {
        DistributedMap<String, Long> map = numbers(node, "kinds");
        map.put("k", 0L);
        try (var reader = new Reader<>(numbers(client, "kinds").watch("k"))) {
            map.put("k2", 9L);
            long version = map.put("k", 1L);
            map.remove("k");
            map.withExpiry(Expiry.after(Duration.ofMillis(20))).put("k", 2L);
            assertThat(reader.next()).returns(1L, Change::value).returns(version, Change::version);
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.DELETE);
            assertThat(reader.next().value()).isEqualTo(2);
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.EXPIRE);
        }
    }

    @Test
    void aCursorGoesOnBehindEachEventOverSplitsMergesAndRestarts() throws Exception {
        Bytes key = b("p/{x}");
        String cursor = node.watchPrefix(b("p/")).now().text();
        node.store().execute(Batch.builder().put(key, b("0")).put(key, b("1")).build());
        Runnable merge = cluster.splitAt(key);
        node.store().put(key, b("2"));
        merge.run();
        node.store().put(key, b("3"));
        cluster.stop(1);
        cluster.wipe(1);
        cluster.restart(1).awaitReady(PATIENCE);
        for (int i = 0; i < 4; i++) {
            try (var reader = new Reader<>(cluster.node(1).watchPrefix(b("p/")).from(WatchCursor.of(cursor)))) {
                Change<Bytes, Bytes> change = reader.next();
                assertThat(change.value()).isEqualTo(b("" + i));
                cursor = change.cursor().text();
            }
        }
    }

    @Test
    @BuiltInEngineOnly("merges shards")
    void aMergeOfManyPiecesResetsNobody() throws Exception {
        DistributedMap<Long, Bytes> ballast = node.map("ballast", Codecs.int64(), Codecs.bytes());
        int shard = cluster.shardOf(b("{a}"));
        int border = KeySlot.of(b("{a}")) - 2_000;
        LongStream.iterate(0, key -> key + 1)
                .filter(key -> KeySlot.of(ballast.storeKey(key)) >= border)
                .limit(80)
                .forEach(key -> ballast.put(key, Bytes.copyOf(new byte[200_000])));
        node.admin().splitShard(shard, border, PATIENCE);

        DistributedMap<String, Long> map = numbers(client, "merged");
        try (var live = new Reader<>(map.watch());
                var away = new Reader<>(map.watch())) {
            CompletableFuture<Boolean> merged = inThread(() -> {
                node.admin().mergeShards(shard, PATIENCE.multipliedBy(3));
                return true;
            });
            Set<Long> written = new HashSet<>();
            for (long i = 0; !merged.isDone() && i < 10_000; i++) {
                map.put("k" + i, i);
                written.add(i);
                assertThat(live.next().value()).isEqualTo(i);
            }
            merged.join();
            // Make the merged shard join the two lists of recent changes that it may still keep for this watch, one
            // from each original shard. The shard tries to join them whenever a subscriber renews the watch's
            // registration. A renewal is due after one minute, so advance the clocks by that much.
            letTimePass(Duration.ofSeconds(31));
            letTimePass(Duration.ofSeconds(31));
            while (!written.isEmpty()) {
                assertThat(written.remove(away.next().value())).isTrue();
            }
        } finally {
            ballast.clear();
        }
    }

    /**
     * Advances the time on the shard of the hash tag {@code a}. The step must be less than a minute, because the nodes
     * do not immediately trust a larger clock jump.
     */
    private void letTimePass(Duration time) {
        Bytes timer = b("{a}timer");
        node.store().put(timer, timer, PutOptions.defaults().expireAfter(time));
        cluster.advanceClocks(time);
        await().atMost(PATIENCE).until(() -> node.store().get(timer).isEmpty());
    }

    @Test
    void whoHasFallenBehindIsToldAndGetsTheStateWhileAQuietWatchKeepsItsHistory() throws Exception {
        Watch<Bytes, Bytes> busy = client.watchPrefix(b("{b}busy"));
        Watch<Bytes, Bytes> quiet = client.watch(b("{b}quiet"));
        WatchCursor old = busy.now();
        WatchCursor ofQuiet = quiet.now();
        node.store().put(b("{b}quiet"), b("kept"));
        // The history of the whole cluster is limited to 64 MiB, which the shards divide among themselves.
        for (int i = 0; i <= 64 / node.cluster().shards().size(); i++) {
            node.store().put(b("{b}busy"), Bytes.copyOf(new byte[1 << 20]));
        }
        node.store().put(b("{b}busy"), b("state"));
        try (var reader = new Reader<>(busy.from(old));
                var other = new Reader<>(quiet.from(ofQuiet))) {
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.RESET);
            assertThat(reader.next().value()).isEqualTo(b("state"));
            node.store().put(b("{b}busy"), b("change"));
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.SYNCED);
            assertThat(reader.next().value()).isEqualTo(b("change"));
            assertThat(other.next().value()).isEqualTo(b("kept"));
        }
    }

    @Test
    void aStateMayTakeLongerThanTheHistoryLastsAndIsCompleteWhenItIsSynced() throws Exception {
        DistributedMap<Long, Bytes> map = node.map("large", Codecs.int64(), Codecs.bytes());
        Bytes large = Bytes.copyOf(new byte[64 << 10]);
        Map<Long, Long> written = new HashMap<>();
        LongStream.range(0, 1_200).forEach(key -> written.put(key, map.put(key, large)));
        int hotShard = cluster.isElastic() ? 1 : 0;
        long[] hot = written.keySet().stream()
                .filter(key -> cluster.shardOf(map.storeKey(key)) == hotShard)
                .mapToLong(key -> key)
                .toArray();

        Map<Long, Long> mirror = new HashMap<>();
        try (var reader = new Reader<>(map.watch().withState())) {
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.RESET);
            // Performs one write for every four events. The writes add 25 MiB of watch history to a shard that retains
            // only 16 MiB.
            int events = 0;
            for (var change = reader.next(); change.kind() != Change.Kind.SYNCED; change = reader.next()) {
                assertThat(change.kind()).isEqualTo(Change.Kind.PUT);
                assertThat(change.version()).isGreaterThan(mirror.getOrDefault(change.key(), 0L));
                mirror.put(change.key(), change.version());
                if (events++ % 4 == 0) {
                    long key = hot[events % hot.length];
                    written.put(key, map.put(key, large));
                }
            }
            assertThat(mirror.keySet()).isEqualTo(written.keySet());
            while (!mirror.equals(written)) {
                Change<Long, Bytes> change = reader.next();
                assertThat(mirror.put(change.key(), change.version())).isLessThan(change.version());
            }
        } finally {
            node.store().clear();
        }
    }

    @Test
    void aKeyThatChangesWhileTheStateIsReadComesBeforeSynced() throws Exception {
        DistributedMap<String, Long> map = numbers(node, "moving");
        List<String> keys = IntStream.range(0, 50).mapToObj(i -> "k" + i).toList();
        keys.forEach(key -> map.put(key, 0L));
        try (var reader = new Reader<>(map.watch().withState())) {
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.RESET);
            Set<String> seen = new HashSet<>(Set.of(reader.next().key()));
            keys.forEach(key -> map.put(key, 1L));
            for (var change = reader.next(); change.kind() != Change.Kind.SYNCED; change = reader.next()) {
                seen.add(change.key());
            }
            assertThat(seen).containsExactlyInAnyOrderElementsOf(keys);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"created:", "ekv:map:created:"})
    void keysThatAreCreatedWhileTheStateIsReadAreDelivered(String prefix) throws Exception {
        Set<Bytes> expected = new HashSet<>(putKeys(prefix + "old", 1_200, 4 << 10));
        Set<Bytes> seen = new HashSet<>();
        try (var reader = new Reader<>(client.watchPrefix(b(prefix)).withState())) {
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.RESET);
            int events = 0;
            for (var change = reader.next(); change.kind() != Change.Kind.SYNCED; change = reader.next()) {
                assertThat(seen.add(change.key())).as("delivered once").isTrue();
                if (events++ % 150 == 0 && events < 1_200) {
                    expected.addAll(putKeys(prefix + "new" + events + "-", 100, 1));
                }
            }
            reader.subscription.join().request(Long.MAX_VALUE);
            await().atMost(PATIENCE).untilAsserted(() -> {
                while (!reader.changes.isEmpty()) {
                    seen.add(reader.changes.remove().key());
                }
                assertThat(expected.stream().filter(key -> !seen.contains(key)).count())
                        .as("keys that were never delivered")
                        .isZero();
            });
        } finally {
            node.store().clear();
        }
    }

    private List<Bytes> putKeys(String prefix, int count, int valueBytes) {
        List<Bytes> keys =
                IntStream.range(0, count).mapToObj(i -> b(prefix + i)).toList();
        Bytes value = Bytes.copyOf(new byte[valueBytes]);
        keys.stream().map(key -> node.asyncStore().put(key, value)).toList().forEach(CompletableFuture::join);
        return keys;
    }

    @Test
    void theStateOfAPrefixMayBeLargerThanOneAnswer() throws Exception {
        IntStream.range(0, 32).forEach(i -> node.store().put(b("{wide}" + i), Bytes.copyOf(new byte[1 << 20])));
        try (var reader = new Reader<>(client.watchPrefix(b("{wide}")).withState())) {
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.RESET);
            for (int i = 0; i < 32; i++) {
                assertThat(reader.next().kind()).isEqualTo(Change.Kind.PUT);
            }
            assertThat(reader.next().kind()).isEqualTo(Change.Kind.SYNCED);
        } finally {
            node.store().clear();
        }
    }

    @Test
    void listenersThatBlockHoldUpNoFutureOfAWriter() {
        DistributedMap<String, Long> map = numbers(node, "blocked");
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        Watch<String, Long> watch = map.watch().from(map.watch().now());
        List<Watch.Registration> listeners = IntStream.range(0, 3_000)
                .mapToObj(i -> watch.listen(change -> release.join()))
                .toList();
        try {
            for (int round = 0; round < 20; round++) {
                assertThat(LongStream.range(0, 200)
                                .mapToObj(i -> map.async().put("k" + i, i))
                                .toList())
                        .allSatisfy(put -> assertThat(put).succeedsWithin(PATIENCE));
            }
        } finally {
            listeners.forEach(Watch.Registration::close);
            release.complete(true);
        }
    }

    @Test
    void whatCannotBeReadEndsAWatchUnlessItIsSkipped() throws Exception {
        DistributedMap<String, Long> map = numbers(node, "mixed");
        Watch<String, Long> watch = map.watch().from(map.watch().now());
        node.store().put(map.storeKey("k"), b("text"));
        map.put("k", 1L);
        List<CodecException> skipped = new CopyOnWriteArrayList<>();
        try (var strict = new Reader<>(watch);
                var lenient = new Reader<>(watch.skipUnreadable(skipped::add))) {
            strict.subscription.join().request(1);
            assertThat(strict.error.get()).hasMessageContainingAll("mixed", "skipUnreadable");
            assertThat(lenient.next().value()).isOne();
            assertThat(skipped).hasSize(1);
        }
    }

    @Test
    void aDamagedOrForeignCursorIsRefused() {
        Watch<Bytes, Bytes> watch = node.watchPrefix(b("c"));
        String text = watch.now().text();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.watch(b("c")).from(WatchCursor.of(text)))
                .withMessageContaining("other keys");
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 2_000; i++) {
            char[] damaged = text.toCharArray();
            damaged[random.nextInt(damaged.length)] ^= (char) random.nextInt(1, 32);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> watch.from(WatchCursor.of(new String(damaged))))
                    .withMessageContaining("damaged");
        }
    }

    @Test
    void aSubscriberHearsOfTheEndOfItsNode() {
        ElastickvNode leaving = cluster.startClient("leaving");
        try (var reader = new Reader<>(leaving.watchPrefix(b("none")))) {
            leaving.close();
            assertThat(reader.error).succeedsWithin(PATIENCE).isInstanceOf(UnavailableException.class);
        }
    }
}
