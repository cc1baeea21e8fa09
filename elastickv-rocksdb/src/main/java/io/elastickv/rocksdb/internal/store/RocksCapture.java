package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.checkpoint.AbstractPart;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointOutput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.checkpoint.EntrySink;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.rocksdb.internal.db.Cursor;
import io.elastickv.rocksdb.internal.db.DiskFormat;
import io.elastickv.rocksdb.internal.db.Image;
import io.elastickv.rocksdb.internal.db.Source;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A snapshot of a store. The snapshot keeps old entries on disk, and so needs no memory limit. */
final class RocksCapture extends StoreCapture {
    private static final int STEP_BYTES = 512 << 10;

    private final List<AbstractPart> parts = new ArrayList<>();
    private final long lastChange;
    private Runnable release = () -> {};

    private RocksCapture(Contents contents, long lastChange) {
        super(contents.totals.keys, contents.logTimeMillis);
        this.lastChange = lastChange;
    }

    /** Opens a snapshot that lists the entries, in the buckets of the other storages. The caller holds the lock. */
    static RocksCapture ofEntries(Contents contents, long lastChange) {
        RocksCapture capture = new RocksCapture(contents, lastChange);
        if (capture.keys() > 0) {
            Source.Pinned snapshot = contents.database().pin();
            capture.release = snapshot::close;
            for (int first = contents.first; first <= contents.last(); ) {
                int last = Math.min(contents.last(), first | (StorageOptions.DEFAULTS.slotsPerBucket() - 1));
                long count = contents.sum(first, last, slot -> slot.counts.keys);
                if (count > 0) {
                    capture.parts.add(capture.new Entries(new SlotSpan(first, last), count, snapshot));
                }
                first = last + 1;
            }
        }
        return capture;
    }

    /** Opens a snapshot that consists of the database's files and the counters. The caller holds the lock. */
    static RocksCapture ofFiles(Contents contents, long lastChange, Consumer<Image> onLinked) {
        RocksCapture capture = new RocksCapture(contents, lastChange);
        if (capture.keys() > 0) {
            int format = contents.node.format.isSecond() ? DiskFormat.SECOND : DiskFormat.FIRST;
            byte[] counters = ByteWriter.encode(out -> {
                out.putBoolean(contents.hasForeignRows);
                contents.slots().forEach(slot -> slot.writeTo(out));
                contents.groups.writeTo(out);
                if (format == DiskFormat.SECOND) {
                    contents.slots().forEach(slot -> slot.writeAdditionsTo(out));
                    contents.order.writeTo(out);
                }
            });
            CompletableFuture<Image> image = contents.database().flushes().image();
            capture.release = () -> {
                var _ = image.thenAcceptAsync(
                        left -> FileTrees.deleteQuietly(left.directory()), contents.node.workers());
            };
            capture.parts.add(capture.new Tables(contents.span(), format, counters, image, onLinked));
        }
        return capture;
    }

    /**
     * Passes about {@code maxBytes} of entries to a sink.
     *
     * @return the position at which to continue, or null at the end of the cursor's range
     */
    static byte @Nullable [] readEntries(Cursor cursor, byte[] position, long maxBytes, EntrySink sink)
            throws IOException {
        long bytes = 0;
        byte[] row = cursor.seek(position, false);
        while (row != null && bytes < maxBytes) {
            int slot = Rows.slotOf(row);
            long endBytes = Math.min(maxBytes, bytes + STEP_BYTES);
            List<Map.Entry<byte[], StoredValue>> entries = new ArrayList<>();
            for (; row != null && isValueOf(slot, row) && bytes < endBytes; row = cursor.step(false)) {
                byte[] key = Rows.VALUE.keyOf(row);
                StoredValue entry = Rows.decodeValue(cursor.value());
                entries.add(Map.entry(key, entry));
                bytes += key.length + entry.value().length + EntryWriter.ENTRY_OVERHEAD_BYTES;
            }
            pass(cursor, slot, entries, sink);
            row = cursor.seek(row != null && isValueOf(slot, row) ? row : Rows.startOf(slot + 1), false);
        }
        return row;
    }

    private static boolean isValueOf(int slot, byte[] row) {
        return Rows.slotOf(row) == slot && Rows.VALUE.includes(row);
    }

    /** Passes consecutive entries to a sink. The expiry times of large values come from the entries' small rows. */
    private static void pass(Cursor cursor, int slot, List<Map.Entry<byte[], StoredValue>> entries, EntrySink sink)
            throws IOException {
        boolean large =
                entries.stream().anyMatch(entry -> Rows.isLarge(entry.getValue().value().length));
        for (int i = 0; i < entries.size(); i++) {
            byte[] key = entries.get(i).getKey();
            StoredValue entry = entries.get(i).getValue();
            long expiry = entry.expiresAtMillis();
            if (large) {
                byte[] infoRow = Rows.INFO.row(slot, key);
                if (!Arrays.equals(infoRow, i == 0 ? cursor.seek(infoRow, false) : cursor.step(false))) {
                    throw new StorageException("the values of slot " + slot + " do not match their metadata");
                }
                expiry = Rows.decodeInfo(cursor.value()).expiresAtMillis();
            }
            sink.putEntry(key, entry.value(), entry.version(), expiry);
        }
    }

    @Override
    public List<? extends CheckpointSource.Part> parts() {
        return parts;
    }

    @Override
    protected void release() {
        release.run();
    }

    private final class Entries extends AbstractPart {
        private final Source snapshot;
        private byte @Nullable [] position;

        Entries(SlotSpan slots, long count, Source snapshot) {
            super(CheckpointFile.Kind.BUCKET, slots, RocksCapture.this.lastChange, count);
            this.snapshot = snapshot;
            this.position = Rows.startOf(slots.first());
        }

        @Override
        public void rewind() {
            position = Rows.startOf(slots().first());
        }

        /** Opens a new cursor for each step, because a cursor keeps flushed write buffers in memory. */
        @Override
        public boolean stepEntries(EntrySink sink) throws IOException {
            byte[] from = position;
            if (from != null) {
                try (Cursor cursor = snapshot.cursor(from, Rows.startOf(slots().last() + 1), true)) {
                    position = readEntries(cursor, from, STEP_BYTES, sink);
                } catch (StorageException e) {
                    fail(String.valueOf(e.getMessage()));
                }
            }
            checkAlive();
            return position != null;
        }
    }

    private final class Tables extends AbstractPart {
        private final int format;
        private final byte[] counters;
        private final CompletableFuture<Image> image;
        private final Consumer<Image> onLinked;

        Tables(SlotSpan slots, int format, byte[] counters, CompletableFuture<Image> image, Consumer<Image> onLinked) {
            super(CheckpointFile.Kind.DATABASE, slots, RocksCapture.this.lastChange, RocksCapture.this.keys());
            this.format = format;
            this.counters = counters;
            this.image = image;
            this.onLinked = onLinked;
        }

        @Override
        public void attach(Path attachment) throws IOException {
            Image files;
            try {
                files = image.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw abandoned("the node is closing");
            } catch (ExecutionException e) {
                checkAlive();
                throw new IOException(e.getMessage(), e.getCause());
            }
            if (!files.exact()) {
                throw abandoned("a compaction flushed later writes at the same time");
            }
            checkAlive();
            files.persistAt(attachment);
            onLinked.accept(files);
        }

        @Override
        public boolean step(CheckpointOutput out) throws IOException {
            checkAlive(); // Closing the capture may have deleted files before they were moved.
            byte[] head = ByteWriter.encode(fields -> image.join()
                    .writeTo(fields.putByte(format).putVarint(slots().first()).putVarint(slots().last())));
            out.putBytes(head, 0, head.length);
            out.putBytes(counters, 0, counters.length);
            return false;
        }
    }
}
