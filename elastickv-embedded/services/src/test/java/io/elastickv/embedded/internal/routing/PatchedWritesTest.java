package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests transactions that change a small part of a value, whose commits contain only that part (ADR 0057). */
final class PatchedWritesTest {
    private static final int VALUE_BYTES = 4_000;

    // These keys belong to different shards.
    private static final Bytes FIRST = Bytes.utf8("{a}");
    private static final Bytes SECOND = Bytes.utf8("{b}");

    private StoreFixture node;
    private KeyValueStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        store = node.store.blocking();
        store.put(FIRST, value(0, 0));
        store.put(SECOND, value(0, 0));
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void theLogReceivesOnlyTheChangedBytesOnceTheThirdClusterVersionIsActive() {
        assertThat(logBytesOf(() -> store.transact(tx -> increment(tx, FIRST)))).isGreaterThan(VALUE_BYTES);

        node.router.activated(ClusterVersion.THIRD);

        assertThat(logBytesOf(() -> store.transact(tx -> increment(tx, FIRST)))).isLessThan(VALUE_BYTES / 4);
        assertThat(store.get(FIRST).orElseThrow().value()).isEqualTo(value(0, 2));
    }

    @Test
    void aConcurrentWriteMakesTheTransactionRunAgainAndLeavesNoWriteOfTheFirstRun() {
        node.router.activated(ClusterVersion.THIRD);
        AtomicInteger runs = new AtomicInteger();

        store.transact(tx -> {
            increment(tx, FIRST);
            increment(tx, SECOND);
            // The concurrent write comes after the last read, so that only the commit can detect the conflict.
            if (runs.incrementAndGet() == 1) {
                tx.put(Bytes.utf8("{a}:of the first run"), FIRST);
                CompletableFuture.runAsync(() -> store.put(FIRST, value(9, 5))).join();
            }
            return true;
        });

        assertThat(runs).hasValue(2);
        assertThat(store.get(FIRST).orElseThrow().value()).isEqualTo(value(9, 6));
        assertThat(store.get(SECOND).orElseThrow().value()).isEqualTo(value(0, 1));
        assertThat(store.size()).isEqualTo(2);
    }

    @Test
    void aConcurrentWriteInAnotherShardThanTheFirstIsNotOverwritten() {
        node.router.activated(ClusterVersion.THIRD);
        AtomicInteger runs = new AtomicInteger();

        store.transact(tx -> {
            increment(tx, FIRST);
            increment(tx, SECOND);
            if (runs.incrementAndGet() == 1) {
                CompletableFuture.runAsync(() -> store.put(SECOND, value(9, 5))).join();
            }
            return true;
        });

        assertThat(store.get(FIRST).orElseThrow().value()).isEqualTo(value(0, 1));
        assertThat(store.get(SECOND).orElseThrow().value()).isEqualTo(value(9, 6));
    }

    @Test
    void theExpiryIsSetKeptAndRemovedAsByAPut() {
        node.router.activated(ClusterVersion.THIRD);

        store.transact(tx -> increment(tx, FIRST, Expiry.after(Duration.ofHours(1))));
        var expiresAt = store.get(FIRST).orElseThrow().expiresAt();
        assertThat(expiresAt).isPresent();

        store.transact(tx -> increment(tx, FIRST, Expiry.keep()));
        assertThat(store.get(FIRST).orElseThrow().expiresAt()).isEqualTo(expiresAt);

        store.transact(tx -> increment(tx, FIRST, Expiry.never()));
        assertThat(store.get(FIRST).orElseThrow().expiresAt()).isEmpty();
        assertThat(store.get(FIRST).orElseThrow().value()).isEqualTo(value(0, 3));
    }

    @Test
    void aFullNodeAcceptsAPatchOnlyIfTheValueDoesNotGrow() {
        node.router.activated(ClusterVersion.THIRD);
        node.router.fullNodes().set("n1", true);

        store.transact(tx -> increment(tx, FIRST));
        assertThatThrownBy(() -> store.transact(tx -> {
                    byte[] old = tx.get(FIRST).orElseThrow().toByteArray();
                    tx.put(FIRST, Bytes.copyOf(Arrays.copyOf(old, old.length + 1)));
                    return true;
                }))
                .isInstanceOf(OverloadedException.class);
    }

    private long logBytesOf(Runnable write) {
        long before = node.log.stats().bytes();
        write.run();
        return node.log.stats().bytes() - before;
    }

    private static boolean increment(Transaction transaction, Bytes key) {
        return increment(transaction, key, Expiry.never());
    }

    private static boolean increment(Transaction transaction, Bytes key, Expiry expiry) {
        byte[] bytes = transaction.get(key).orElseThrow().toByteArray();
        bytes[VALUE_BYTES / 2]++;
        transaction.put(key, Bytes.copyOf(bytes), expiry);
        return true;
    }

    /** Returns a value that has a counter in its middle. */
    private static Bytes value(int filler, int counter) {
        byte[] bytes = new byte[VALUE_BYTES];
        Arrays.fill(bytes, (byte) filler);
        bytes[VALUE_BYTES / 2] = (byte) counter;
        return Bytes.copyOf(bytes);
    }
}
