package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Limits;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests transactions that declare their keys in advance, with all keys in one slot. The Redis adapter needs these
 * transactions to work in every cluster version.
 */
@Timeout(180)
class DeclaredKeysBeforeUpgradeIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int LENGTH = Limits.MAX_RESULT_BYTES / 8 + 1;

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void readsAreValidatedWhateverTheirSize(int version) {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .customize((i, builder) -> builder.maxClusterVersion(version))
                .startAndAwaitReady()) {
            await().atMost(PATIENCE)
                    .until(() -> cluster.node(0).admin().upgradeStatus(PATIENCE).activeVersion() == version);
            KeyValueStore store = cluster.store(0).withTimeout(PATIENCE);
            aChangedExpiryIsAConflict(store);
            largeKeysAreInspectedAndDeleted(store);
        }
    }

    private static void aChangedExpiryIsAConflict(KeyValueStore store) {
        Bytes from = Bytes.utf8("{small}from");
        Bytes to = Bytes.utf8("{small}to");
        store.put(from, Bytes.utf8("v"));
        AtomicInteger runs = new AtomicInteger();

        store.transact(List.of(from), transaction -> {
            var found = transaction.getVersioned(from).orElseThrow();
            if (runs.incrementAndGet() == 1) {
                store.expire(from, Duration.ofHours(1));
            }
            transaction.put(to, found.value(), found.expiresAt().map(Expiry::at).orElse(Expiry.never()));
            return null;
        });

        assertThat(store.metadata(to).orElseThrow().expiresAt()).isPresent();
    }

    private static void largeKeysAreInspectedAndDeleted(KeyValueStore store) {
        List<Bytes> keys =
                IntStream.range(0, 8).mapToObj(i -> Bytes.utf8("{large}" + i)).toList();
        keys.forEach(key -> store.put(key, Bytes.copyOf(new byte[LENGTH])));
        List<Integer> lengths = new ArrayList<>();
        AtomicInteger runs = new AtomicInteger();

        store.transact(keys, transaction -> {
            int length = transaction.metadata(keys.get(0)).orElseThrow().valueLength();
            if (runs.incrementAndGet() == 1) {
                store.put(keys.get(0), Bytes.copyOf(new byte[LENGTH + 1]));
            }
            // In the transaction's first attempt, a write from outside changes the value after metadata() has read its
            // length. get() must then abort the attempt instead of returning a value of a different length. Only the
            // second attempt adds to "lengths".
            lengths.add(transaction.get(keys.get(0)).orElseThrow().length());
            lengths.add(length);
            keys.forEach(transaction::delete);
            return null;
        });

        assertThat(lengths).containsExactly(LENGTH + 1, LENGTH + 1);
        assertThat(store.getAll(keys).values()).isEmpty();
    }
}
