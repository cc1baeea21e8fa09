package io.elastickv.embedded.internal.collection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares {@link CountedTree} with the collections of the JDK, and checks what its operations cost. */
class CountedTreeTest {
    private static final Bytes KEY = Bytes.utf8("tree");
    private static final byte[] NONE = {};

    private final MemoryTransaction store = new MemoryTransaction();

    private static CountedTree tree(Keyspace keyspace) {
        return keyspace.findOrCreate(KEY, ValueType.LIST).tree(0);
    }

    static byte[] randomValue(Random random) {
        byte[] value = new byte[random.nextInt(random.nextInt(60) == 0 ? 9_000 : 200)];
        Arrays.fill(value, (byte) random.nextInt());
        return value;
    }

    /** A common prefix makes the keys in inner nodes long, so that few entries give a tall tree. */
    @ParameterizedTest
    @CsvSource({"1,0,3000", "2,300,1000", "3,5000,150"})
    void behavesLikeASortedMap(long seed, int prefixBytes, int keys) {
        Random random = new Random(seed);
        TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        String prefix = "p".repeat(prefixBytes);
        for (int run = 0; run < 400; run++) {
            int putPercent = run / 100 % 2 == 0 ? 85 : 5;
            store.run(keyspace -> {
                CountedTree tree = tree(keyspace);
                for (int i = random.nextInt(keys / 25); i >= 0; i--) {
                    byte[] key = (prefix + random.nextInt(keys)).getBytes(UTF_8);
                    assertThat(tree.get(key)).isEqualTo(model.get(key));
                    if (random.nextInt(100) < putPercent) {
                        byte[] value = randomValue(random);
                        assertThat(tree.put(key, value)).isEqualTo(model.put(key, value));
                    } else {
                        assertThat(tree.remove(key)).isEqualTo(model.remove(key));
                    }
                }
                byte[] bound = (prefix + random.nextInt(keys)).getBytes(UTF_8);
                int rank = model.headMap(bound).size();
                assertThat(tree.rank(bound)).isEqualTo(rank);
                if (random.nextInt(40) == 0) {
                    int to = rank + random.nextInt(model.size() - rank + 1);
                    tree.removeRange(rank, to);
                    new ArrayList<>(model.keySet()).subList(rank, to).forEach(model::remove);
                }
                assertThat(tree.size()).isEqualTo(model.size());
            });
            if (run % 50 == 49) {
                assertHolds(new ArrayList<>(model.values()));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void behavesLikeAList(long seed) {
        Random random = new Random(seed);
        List<byte[]> model = new ArrayList<>();
        for (int run = 0; run < 200; run++) {
            store.run(keyspace -> {
                CountedTree tree = tree(keyspace);
                for (int i = random.nextInt(200); i >= 0; i--) {
                    byte[] value = randomValue(random);
                    int index = new int[] {0, model.size(), random.nextInt(model.size() + 1)}[random.nextInt(3)];
                    int action = index == model.size() ? 0 : random.nextInt(10);
                    if (action < 8) {
                        tree.insertAt(index, NONE, value);
                        model.add(index, value);
                    } else if (action == 8) {
                        assertThat(tree.at(index).value()).isEqualTo(model.set(index, value));
                        tree.setAt(index, value);
                    } else {
                        tree.removeRange(index, index + 1);
                        model.remove(index);
                    }
                }
                if (random.nextInt(25) == 0) {
                    int from = random.nextInt(model.size() / 3 + 1);
                    int to = model.size() - random.nextInt(model.size() / 3 + 1);
                    tree.removeRange(from, to);
                    model.subList(from, to).clear();
                }
            });
            if (run % 25 == 24) {
                assertHolds(model);
            }
        }
    }

    private void assertHolds(List<byte[]> values) {
        store.assertNoLeakedPages(KEY);
        for (boolean reverse : new boolean[] {false, true}) {
            List<byte[]> actual = new ArrayList<>();
            tree(store.keyspace())
                    .from(reverse ? values.size() - 1 : 0, reverse)
                    .forEachRemaining(entry -> actual.add(entry.value()));
            if (reverse) {
                Collections.reverse(actual);
            }
            assertThat(Arrays.deepEquals(actual.toArray(), values.toArray()))
                    .as("same values")
                    .isTrue();
        }
    }

    private void append(int count, int valueBytes) {
        store.run(keyspace -> {
            CountedTree tree = tree(keyspace);
            for (int i = 0; i < count; i++) {
                tree.insertAt(i, NONE, ByteBuffer.allocate(valueBytes).putInt(i).array());
            }
        });
    }

    @Test
    void operationsOnATreeWithManyPagesTouchFewOfThem() {
        append(30_000, 700);
        assertThat(store.keys(HiddenKeys.PAGE).size()).isBetween(15_000, 15_300);

        store.run(keyspace -> tree(keyspace).setAt(12_345, new byte[700]));
        assertThat(store.reads).isEqualTo(3);
        assertThat(store.writes).isEqualTo(3);

        store.run(keyspace -> tree(keyspace).from(0, false).forEachRemaining(entry -> {}));
        assertThat(store.requests).isLessThan(400);

        store.run(keyspace -> tree(keyspace).removeRange(3, 29_997));
        assertThat(store.reads).isLessThan(20);
        assertThat(store.writes).isLessThan(1_000);
        assertHolds(IntStream.of(0, 1, 2, 29_997, 29_998, 29_999)
                .mapToObj(i -> ByteBuffer.allocate(700).putInt(i).array())
                .toList());
    }

    @Test
    void pagesAreMergedWhenMostEntriesAreRemoved() {
        append(10_000, 20);
        store.run(keyspace -> {
            for (int i = 0; i < 200; i++) {
                tree(keyspace).removeRange(i + 1, i + 50);
            }
        });
        assertThat(store.keys(HiddenKeys.PAGE)).hasSizeLessThan(12);
    }
}
