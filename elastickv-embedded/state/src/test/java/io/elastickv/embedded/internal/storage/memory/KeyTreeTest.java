package io.elastickv.embedded.internal.storage.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.Page;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the tree with a {@link TreeSet} under seeded random operations. */
class KeyTreeTest {

    private static final byte[] ALPHABET = {0, 1, 'a', 'b', 0x7f, (byte) 0x80, (byte) 0xff};

    private final NavigableSet<byte[]> model = new TreeSet<>(Arrays::compareUnsigned);
    private long pageBytes;

    /**
     * The cases with a large {@code padding} have long keys. Long keys need a length field of two or three bytes. They
     * also make leaves split because of their size in bytes.
     */
    @ParameterizedTest
    @CsvSource({
        "HEAP, 1, 4, 0, 20000",
        "HEAP, 2, 12, 0, 120000",
        "OFF_HEAP, 3, 12, 300, 40000",
        "OFF_HEAP, 4, 6, 30000, 3000"
    })
    void theTreeBehavesLikeASortedSet(StorageKind engine, long seed, int letters, int padding, int operations) {
        Random random = new Random(seed);
        Supplier<byte[]> keys = () -> randomKey(random, letters, padding);
        KeyTree tree = newTree(engine);
        for (int i = 0; i < operations; i++) {
            byte[] key = keys.get();
            boolean growing = i < operations / 2;
            if (random.nextInt(10) < (growing ? 9 : 2)) {
                assertThat(tree.add(key)).isEqualTo(model.add(key));
            } else {
                byte[] present = random.nextInt(5) > 0 ? model.ceiling(key) : null;
                byte[] removed = present == null ? key : present;
                assertThat(tree.remove(removed)).isEqualTo(model.remove(removed));
            }
            assertThat(tree.contains(key)).isEqualTo(model.contains(key));
            if (i % (operations / 100) == 0) {
                checkInterval(tree, new KeyInterval(keys.get(), keys.get()), 1 + random.nextInt(600));
            }
            if (i % (operations / 20) == 0) {
                int length = growing ? Math.min(2, key.length) : 1;
                checkCut(
                        tree, KeyInterval.withPrefix(Arrays.copyOf(key, length)).after(key));
            }
        }
        checkInterval(tree, KeyInterval.ALL, Integer.MAX_VALUE);
        checkCut(tree, KeyInterval.ALL);
        assertThat(tree.isEmpty()).isTrue();
        assertThat(pageBytes).as("all pages are freed").isZero();
    }

    private KeyTree newTree(StorageKind engine) {
        Bucket bucket = engine.newBucket(StorageOptions.DEFAULTS, null);
        return new KeyTree(new KeyTree.Pages() {
            @Override
            public Page newPage() {
                return bucket.newPage();
            }

            @Override
            public void resized(long bytes) {
                pageBytes += bytes;
            }
        });
    }

    private static byte[] randomKey(Random random, int letters, int padding) {
        int length = 1 + random.nextInt(letters);
        int padded = random.nextInt(3) == 0 ? random.nextInt(padding + 1) : 0;
        byte[] key = new byte[length + padded];
        for (int i = 0; i < length; i++) {
            key[i < length / 2 ? i : padded + i] = ALPHABET[random.nextInt(ALPHABET.length)];
        }
        return key;
    }

    private List<byte[]> expected(KeyInterval interval) {
        return model.stream().filter(interval::contains).toList();
    }

    private void checkInterval(KeyTree tree, KeyInterval interval, int limit) {
        List<byte[]> all = expected(interval);
        assertThat(tree.size()).isEqualTo(model.size());
        assertThat(tree.count(interval)).isEqualTo(all.size());
        int count = Math.min(limit, all.size());
        assertSame(tree.keys(interval, false, limit), all.subList(0, count));
        List<byte[]> descending = new ArrayList<>(all.subList(all.size() - count, all.size()));
        descending.sort(model.comparator().reversed());
        assertSame(tree.keys(interval, true, limit), descending);
    }

    private void checkCut(KeyTree tree, KeyInterval interval) {
        List<byte[]> inside = expected(interval);
        inside.forEach(model::remove);
        KeyTree removed = tree.cut(interval);
        assertSame(removed.slice(0, removed.size()), inside);
        assertThat(inside).allMatch(removed::remove);
        assertThat(removed.isEmpty()).isTrue();
        checkInterval(tree, KeyInterval.ALL, Integer.MAX_VALUE);
    }

    private static void assertSame(List<byte[]> actual, List<byte[]> expected) {
        assertThat(Arrays.deepEquals(actual.toArray(), expected.toArray()))
                .as("%d keys equal the expected %d keys", actual.size(), expected.size())
                .isTrue();
    }
}
