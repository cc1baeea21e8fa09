package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.api.KeySlot;
import io.elastickv.benchmarks.OrderedIndex;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.Page;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.Arrays;
import java.util.List;

/**
 * The index of Elastickv, with one tree for each slot and pages in off-heap memory. This benchmark class is in the
 * library's package because {@link KeyTree} is package-private.
 */
public final class KeyTreeIndex implements OrderedIndex {

    private final KeyTree[] trees = new KeyTree[KeySlot.COUNT];

    /** Creates an empty index. */
    public KeyTreeIndex() {
        StorageKind.OFF_HEAP.checkStart();
        Bucket bucket = StorageKind.OFF_HEAP.newBucket(StorageOptions.DEFAULTS, null);
        KeyTree.Pages pages = new KeyTree.Pages() {
            @Override
            public Page newPage() {
                return bucket.newPage();
            }

            @Override
            public void resized(long bytes) {}
        };
        Arrays.setAll(trees, slot -> new KeyTree(pages));
    }

    @Override
    public void add(int slot, byte[] key) {
        trees[slot].add(key);
    }

    @Override
    public List<byte[]> keys(int slot, byte[] from, int limit) {
        return trees[slot].keys(new KeyInterval(from, null), false, limit);
    }

    @Override
    public long count(int slot, byte[] from) {
        return trees[slot].count(new KeyInterval(from, null));
    }
}
