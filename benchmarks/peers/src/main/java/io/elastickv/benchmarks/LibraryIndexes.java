package io.elastickv.benchmarks;

import io.elastickv.api.KeySlot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.OffHeapStore;
import org.h2.mvstore.WriteBuffer;
import org.h2.mvstore.type.BasicDataType;
import org.h2.mvstore.type.ByteArrayDataType;
import org.mapdb.DBMaker;
import org.mapdb.Serializer;

/**
 * Ordered indexes from other libraries. The off-heap libraries are designed for a few large maps, so they keep all
 * slots in one map and prefix each key with its slot.
 */
final class LibraryIndexes {

    private static final byte[] EMPTY = {};

    private LibraryIndexes() {}

    private static byte[] prefixed(int slot, byte[] key) {
        return ByteBuffer.allocate(Short.BYTES + key.length)
                .putShort((short) slot)
                .put(key)
                .array();
    }

    private static List<byte[]> first(Iterator<byte[]> keys, int limit) {
        List<byte[]> first = new ArrayList<>();
        while (first.size() < limit && keys.hasNext()) {
            first.add(keys.next());
        }
        return first;
    }

    /** One {@link ConcurrentSkipListSet} on the heap for each slot. */
    static final class SkipList implements OrderedIndex {
        private final List<ConcurrentSkipListSet<byte[]>> sets = Stream.generate(
                        () -> new ConcurrentSkipListSet<byte[]>(Arrays::compareUnsigned))
                .limit(KeySlot.COUNT)
                .toList();

        @Override
        public void add(int slot, byte[] key) {
            sets.get(slot).add(key);
        }

        @Override
        public List<byte[]> keys(int slot, byte[] from, int limit) {
            return first(sets.get(slot).tailSet(from).iterator(), limit);
        }

        @Override
        public long count(int slot, byte[] from) {
            return sets.get(slot).tailSet(from).size();
        }
    }

    /** The MVStore of H2 in direct buffers, with its default cache on the heap. */
    static final class MvStore implements OrderedIndex {
        private final MVStore store =
                new MVStore.Builder().fileStore(new OffHeapStore()).open();
        private final MVMap<byte[], byte[]> map = store.openMap(
                "index",
                new MVMap.Builder<byte[], byte[]>().keyType(new UnsignedBytes()).valueType(ByteArrayDataType.INSTANCE));

        MvStore() {
            // An index needs no old versions, so their space can be reused at once.
            store.setRetentionTime(0);
            store.setVersionsToKeep(0);
        }

        @Override
        public void add(int slot, byte[] key) {
            map.put(prefixed(slot, key), EMPTY);
        }

        @Override
        public List<byte[]> keys(int slot, byte[] from, int limit) {
            return first(map.cursor(prefixed(slot, from), prefixed(slot + 1, EMPTY), false), limit);
        }

        @Override
        public long count(int slot, byte[] from) {
            return rank(prefixed(slot + 1, EMPTY)) - rank(prefixed(slot, from));
        }

        private long rank(byte[] key) {
            long index = map.getKeyIndex(key);
            return index >= 0 ? index : -index - 1;
        }

        @Override
        public void flush() {
            store.commit();
        }
    }

    /** Byte arrays in unsigned order, as keys of an MVStore. */
    private static final class UnsignedBytes extends BasicDataType<byte[]> {
        @Override
        public int compare(byte[] one, byte[] other) {
            return Arrays.compareUnsigned(one, other);
        }

        @Override
        public int getMemory(byte[] key) {
            return 16 + key.length;
        }

        @Override
        public void write(WriteBuffer buffer, byte[] key) {
            ByteArrayDataType.INSTANCE.write(buffer, key);
        }

        @Override
        public byte[] read(ByteBuffer buffer) {
            return ByteArrayDataType.INSTANCE.read(buffer);
        }

        @Override
        public byte[][] createStorage(int size) {
            return new byte[size][];
        }
    }

    /** A tree set of MapDB in direct buffers, with prefix compression. */
    static final class MapDb implements OrderedIndex {
        private final NavigableSet<byte[]> set = DBMaker.memoryDirectDB()
                .concurrencyDisable()
                .make()
                .treeSet("index", Serializer.BYTE_ARRAY_DELTA)
                .create();

        @Override
        public void add(int slot, byte[] key) {
            set.add(prefixed(slot, key));
        }

        @Override
        public List<byte[]> keys(int slot, byte[] from, int limit) {
            return first(tail(slot, from).iterator(), limit);
        }

        @Override
        public long count(int slot, byte[] from) {
            return tail(slot, from).size();
        }

        private NavigableSet<byte[]> tail(int slot, byte[] from) {
            return set.subSet(prefixed(slot, from), true, prefixed(slot + 1, EMPTY), false);
        }
    }
}
