package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.io.IOException;
import java.util.function.ToIntFunction;

/** Fills a new {@link MemoryStore} from the files of a checkpoint. */
final class MemoryLoader implements StoreLoader {

    private final MemoryStore store;
    private final StoreLayout layout;
    private final SlotSpan slots;
    private final ToIntFunction<byte[]> slotOf;
    private boolean finished;

    MemoryLoader(MemoryStore store, StoreLayout layout, SlotSpan slots, ToIntFunction<byte[]> slotOf) {
        this.store = store;
        this.layout = layout;
        this.slots = slots;
        this.slotOf = slotOf;
    }

    @Override
    public FileLoader file(CheckpointManifest manifest, CheckpointFile file) {
        return new OneFile(manifest, file);
    }

    @Override
    public ShardStore finish(CheckpointManifest manifest) {
        store.advanceTime(manifest.logTimeMillis());
        finished = true;
        return store;
    }

    @Override
    public void close() {
        if (!finished) {
            finished = true;
            store.close();
        }
    }

    private final class OneFile implements FileLoader {

        private final CheckpointFile file;
        private final boolean matchesBucket;
        private final long lastChange;
        private long keys;
        private long misplaced;

        OneFile(CheckpointManifest manifest, CheckpointFile file) {
            this.file = file;
            int first = file.slots().first();
            this.matchesBucket =
                    contains(slots, first) && layout.bucketSlots(first, slots).equals(file.slots());
            // The next checkpoint can reuse the file only if the file holds exactly one bucket of this store.
            this.lastChange = matchesBucket ? file.lastChange() : manifest.index();
        }

        @Override
        public void add(byte[] key, byte[] value, long version, long expiresAtMillis) {
            int number = slotOf.applyAsInt(key);
            if (!contains(file.slots(), number) || !contains(slots, number)) {
                misplaced++;
                return;
            }
            Slot slot = store.slotForWriting(number, matchesBucket ? file : null);
            slot.lock.lockForWriting();
            try {
                keys += slot.put(key, value, version, expiresAtMillis) ? 1 : 0;
            } finally {
                slot.lock.unlockAfterWriting();
            }
            store.setLastChange(number, lastChange);
        }

        @Override
        public void end(CheckpointInput in) throws IOException {
            in.expectKeys(keys, misplaced);
        }
    }

    private static boolean contains(SlotSpan span, int slot) {
        return slot >= span.first() && slot <= span.last();
    }
}
