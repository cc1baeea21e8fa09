package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Limits;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the arguments, cursors and preconditions of the ranges of raw keys. */
final class RangeApiTest {

    private StoreFixture node;
    private KeyValueStore store;
    private KeyRange<Bytes, VersionedValue> range;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        store = node.store.blocking();
        range = store.partition(b("{p}"));
        List.of("{p}", "{p}a", "{p}ab", "{p}b", "{p}c", "x{p}", "{q}a").forEach(key -> store.put(b(key), b("v")));
    }

    @AfterEach
    void close() {
        node.close();
    }

    private static Bytes b(String text) {
        return Bytes.utf8(text);
    }

    private void upgrade() {
        node.router.activated(ClusterVersion.THIRD);
    }

    private static List<String> keys(KeyRange<Bytes, VersionedValue> range) {
        return range.stream().map(entry -> entry.getKey().toUtf8()).toList();
    }

    @Test
    void rangesAreRefusedUntilAllNodesAreUpgraded() {
        List<CompletableFuture<?>> early = List.of(
                range.async().list(1), range.async().count(), range.async().delete());
        node.router.expireWaiting(System.nanoTime() + 11_000_000_000L, () -> "");
        for (CompletableFuture<?> call : early) {
            assertThatThrownBy(() -> call.get(10, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(UnavailableException.class)
                    .hasMessageContaining("needs all nodes on")
                    .hasMessageContaining("cluster version 3");
        }
        upgrade();
        assertThat(range.count()).isEqualTo(5);
    }

    @Test
    void boundsAreInclusiveOrExclusiveAndOnlyNarrow() {
        upgrade();
        assertThat(keys(range.from(b("{p}a")).to(b("{p}b")))).containsExactly("{p}a", "{p}ab", "{p}b");
        assertThat(keys(range.after(b("{p}a")).before(b("{p}c")))).containsExactly("{p}ab", "{p}b");
        assertThat(keys(range.reversed().to(b("{p}a")))).containsExactly("{p}a", "{p}");
        assertThat(keys(range.from(b("{p}b")).from(b("{p}a")))).containsExactly("{p}b", "{p}c");
        assertThat(keys(range.startingWith(b("{p}a")))).containsExactly("{p}a", "{p}ab");
        assertThat(range.reversed().last().map(Map.Entry::getKey)).contains(b("{p}"));

        KeyRange<Bytes, VersionedValue> inverted = range.from(b("{p}c")).to(b("{p}a"));
        assertThat(inverted.first()).isEmpty();
        assertThat(inverted.count()).isZero();
        assertThat(inverted.delete()).isZero();
    }

    @Test
    void theLongestKeyCanBeABoundAndACursor() {
        upgrade();
        Bytes longest = b("{p}b" + "x".repeat(Limits.MAX_KEY_BYTES - 4));
        store.put(longest, b("v"));
        KeyRange.Page<Bytes, VersionedValue> page = range.from(longest).page(null, 1);
        assertThat(range.page(page.nextCursor(), 9).entries()).hasSize(1);
        assertThat(range.from(longest).to(longest).delete()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders:", "{ann", "{}", "{}{ann}", "}{"})
    void aPrefixNeedsACompleteHashTag(String prefix) {
        assertThatThrownBy(() -> store.partition(b(prefix)))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("no complete hash tag");
    }

    @Test
    void invalidArgumentsAreRefused() {
        byte[] systemKey = ReservedKeys.system(ReservedKeys.QUEUE, 5, new byte[1]);
        assertThatThrownBy(() -> store.partition(Bytes.copyOf(systemKey, 0, systemKey.length - 5)))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("reserved");
        assertThatThrownBy(() -> range.from(b("a"))).hasMessageContaining("does not start with the prefix");
        assertThatThrownBy(() -> range.list(-1)).isInstanceOf(InvalidRequestException.class);
        assertThat(range.async().page(null, 0)).isCompletedExceptionally();
        assertThat(range.list(0)).isEmpty();
    }

    @Test
    void aCursorKeepsItsBytesAndFitsOnlyItsOwnRange() {
        upgrade();
        String cursor = range.page(null, 2).nextCursor();
        assertThat(cursor).isEqualTo("AWH-uJ4J");
        assertThat(range.page(cursor, 3).isLast()).isTrue();
        assertThatThrownBy(() -> range.reversed().page(cursor, 1)).isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> store.partition(b("{q}")).page(cursor, 1)).isInstanceOf(InvalidRequestException.class);

        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 2_000; i++) {
            StringBuilder damaged = new StringBuilder(cursor);
            damaged.setCharAt(random.nextInt(cursor.length()), (char) random.nextInt(140));
            damaged.setLength(random.nextBoolean() ? cursor.length() : random.nextInt(12));
            if (!cursor.contentEquals(damaged)) {
                assertThatThrownBy(() -> range.page(damaged.toString(), 1)).isInstanceOf(InvalidRequestException.class);
            }
        }
    }

    @Test
    void aNodeWhoseMemoryIsFullAcceptsARangeDelete() {
        upgrade();
        node.router.fullNodes().set("n1", true);
        assertThatThrownBy(() -> store.put(b("{p}d"), b("v"))).isInstanceOf(OverloadedException.class);
        assertThat(range.delete()).isEqualTo(5);
        assertThat(store.size()).isEqualTo(2);
    }
}
