package io.elastickv.rocksdb.internal.store;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.CorruptStoreException;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.rocksdb.internal.db.DiskFormat;
import io.elastickv.rocksdb.internal.db.Image;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Builds a store from a checkpoint. Opens a checkpoint's database as it is, and inserts listed entries one by one. */
public final class RocksLoader implements StoreLoader {
    private final RocksStore store;
    private final Contents contents;
    private boolean finished;

    RocksLoader(RocksStore store) {
        this.store = store;
        this.contents = store.contents;
        contents.setCounted(false);
    }

    /** Implements {@link DiskStorage.Provider#readEntries}. */
    public static void readEntries(CheckpointInput in, Path attachment, FileLoader target) throws IOException {
        readFormat(in);
        SlotSpan slots = readSlots(in);
        byte[] from = Rows.startOf(slots.first());
        try {
            Image.read(in, attachment)
                    .scan(
                            from,
                            Rows.startOf(slots.last() + 1),
                            cursor -> RocksCapture.readEntries(cursor, from, Long.MAX_VALUE, target::add));
        } catch (CorruptStoreException e) {
            throw in.damaged(String.valueOf(e.getMessage()));
        }
        in.skipRest(); // The other store computes its own counters.
    }

    /** Implements {@link DiskStorage.Provider#verify}. */
    public static void verify(CheckpointInput in, Path attachment) throws IOException {
        readFormat(in);
        readSlots(in);
        try {
            Image.read(in, attachment).verify();
        } catch (CorruptStoreException e) {
            throw in.damaged(String.valueOf(e.getMessage()));
        }
    }

    private static int readFormat(CheckpointInput in) throws IOException {
        int format = in.getByte();
        if (format != DiskFormat.FIRST && format != DiskFormat.SECOND) {
            throw in.damaged("the database has the unknown format " + format);
        }
        return format;
    }

    private static SlotSpan readSlots(CheckpointInput in) throws IOException {
        int first = (int) in.getNumber(KeySlot.COUNT - 1);
        int last = (int) in.getNumber(KeySlot.COUNT - 1);
        if (first > last) {
            throw in.damaged("the database has no slots");
        }
        return new SlotSpan(first, last);
    }

    @Override
    public FileLoader file(CheckpointManifest manifest, CheckpointFile file) {
        return new OneFile(file);
    }

    @Override
    public ShardStore finish(CheckpointManifest manifest) {
        store.beginCommand(manifest.index());
        store.advanceTime(manifest.logTimeMillis());
        finished = true;
        return store;
    }

    @Override
    public void close() {
        if (!finished) {
            store.close();
        }
    }

    private final class OneFile implements FileLoader {
        private final CheckpointFile file;
        private final int first;
        private final int last;
        private long misplaced;

        OneFile(CheckpointFile file) {
            this.file = file;
            this.first = Math.max(contents.first, file.slots().first());
            this.last = Math.min(contents.last(), file.slots().last());
        }

        @Override
        public void add(byte[] key, byte[] value, long version, long expiresAtMillis) {
            int slot = KeySlot.of(key);
            if (slot < first || slot > last) {
                misplaced++;
                return;
            }
            contents.database().flushes().awaitRoomForLoad();
            contents.update(() -> store.put(slot, key, value, version, expiresAtMillis));
        }

        @Override
        public void addDatabase(CheckpointInput in, Path attachment) throws IOException {
            int format = readFormat(in);
            SlotSpan slots = readSlots(in);
            if (slots.first() != first || slots.last() != last || contents.databaseIfOpen() != null) {
                throw in.damaged("the database has the wrong slots: " + slots);
            }
            Image image = Image.read(in, attachment);
            contents.lock.lock();
            try {
                contents.adopt(contents.node.openCopy(image, slots));
                contents.hasForeignRows = in.getNumber(1) == 1;
                for (int number = first; number <= last; number++) {
                    readSlot(in, new SlotState(number));
                }
                contents.groups.read(in);
                if (format == DiskFormat.SECOND) {
                    readAdditions(in);
                } else {
                    contents.order.markAllIncomplete();
                }
                store.upkeep.linked(image);
            } catch (CorruptStoreException e) {
                throw in.damaged(String.valueOf(e.getMessage()));
            } finally {
                contents.lock.unlock();
            }
        }

        private void readAdditions(CheckpointInput in) throws IOException {
            contents.node.format.useSecondWhen(() -> true); // The rows cannot return to the first format.
            for (int number = first; number <= last; number++) {
                contents.slot(number).readAdditions(in);
                contents.countSegments(contents.slot(number));
            }
            contents.order.read(in);
        }

        private void readSlot(CheckpointInput in, SlotState slot) throws IOException {
            boolean hasResident = slot.read(in);
            contents.replace(slot);
            for (KeyInterval keys : hasResident ? SlotState.RESIDENT : List.<KeyInterval>of()) {
                new SlotRows(contents, slot, false).walk(Rows.VALUE, keys, false, (row, cursor) -> {
                    contents.setResident(slot, Rows.VALUE.keyOf(row), Rows.decodeValue(cursor.value()));
                    return true;
                });
            }
        }

        @Override
        public void end(CheckpointInput in) throws IOException {
            in.expectKeys(contents.sum(first, last, slot -> slot.counts.keys), misplaced);
            contents.node.trust(file.slots());
        }
    }
}
