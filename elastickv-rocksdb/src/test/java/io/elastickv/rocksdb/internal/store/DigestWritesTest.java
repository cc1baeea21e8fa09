package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static io.elastickv.rocksdb.internal.store.DiskFixture.VALUE_BYTES;
import static io.elastickv.rocksdb.internal.store.DiskFixture.key;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that writes take the old entries from a slot's digest, on a store that has been restarted. */
class DigestWritesTest {
    private static final int KEYS = 900;

    private DiskFixture disk;
    private RocksStore store;

    @BeforeEach
    void restartAndWriteTwice(@TempDir Path directory) throws IOException {
        disk = new DiskFixture(directory, 16 << 20);
        RocksStore first = disk.newStore();
        put(first, 0, KEYS, 1);
        first.contents.update(() -> first.setExpiry(SLOT, key(5), 100));
        store = disk.restart(first);
        assertThat(disk.node.digests.bytes()).isZero();
        assertThatThrownBy(() -> withoutDisk(() -> store.disk().prepareWrite(SLOT, key(0))))
                .isInstanceOf(CachedReads.Miss.class);

        store.disk().prepareWrite(SLOT, key(0));
        store.disk().prepareWrite(SLOT, key(1));
    }

    @AfterEach
    void close() {
        store.close();
        assertThat(disk.node.digests.bytes()).isZero();
        disk.close();
    }

    private void withoutDisk(Runnable work) {
        CachedReads.call(() -> {
            store.contents.update(work);
            return true;
        });
    }

    @Test
    void writesKeepTheCountersWithoutReadingRows() {
        // The scan has cached the rows, so only their absence shows where the old entries come from.
        store.contents.update(() -> new EntryWriter(store.contents).deleteRows(SLOT, SLOT));

        withoutDisk(() -> {
            store.put(SLOT, key(700), new byte[1], 2, 0);
            store.put(SLOT, key(KEYS), new byte[1], 2, 0);
            assertThat(store.remove(SLOT, key(5))).isEqualTo(100);
            assertThat(store.remove(SLOT, key(5))).isEqualTo(ShardStore.ABSENT);
        });

        assertThat(store.size()).isEqualTo(KEYS);
        assertThat(store.dataBytes()).isEqualTo(KEYS * key(0).length + (KEYS - 2) * VALUE_BYTES + 2);
        assertThat(store.mayHaveExpiries()).isFalse();
    }

    @Test
    void aDigestThatTheCollectorHasClearedIsUncountedAndReadAgain() {
        for (int round = 0; round < 3; round++) {
            store.contents.locked(() -> store.contents.slot(SLOT).digest).enqueue();
            store.compact();
            assertThat(disk.node.digests.bytes()).isZero();
            put(store, 0, KEYS, 2);

            store.disk().prepareWrite(SLOT, key(0));
            store.disk().prepareWrite(SLOT, key(1));

            assertThat(disk.node.digests.bytes()).isPositive();
            DiskFixture.assertHolds(store, KEYS, 2);
        }
    }

    @Test
    void theKeysOfADeletedRangeCountAsNew() {
        store.contents.update(() -> store.removeRange(SLOT, new KeyInterval(key(10), key(KEYS))));

        put(store, 0, KEYS, 2);

        DiskFixture.assertHolds(store, KEYS, 2);
    }

    @Test
    void aChangedExpiryReachesTheDigest() {
        store.contents.update(() -> {
            store.setExpiry(SLOT, key(6), 200);

            assertThat(store.remove(SLOT, key(6))).isEqualTo(200);
        });
    }
}
