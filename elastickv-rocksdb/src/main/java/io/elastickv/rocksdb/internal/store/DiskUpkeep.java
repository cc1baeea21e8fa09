package io.elastickv.rocksdb.internal.store;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.storage.DiskSpace;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.rocksdb.internal.db.Database;
import io.elastickv.rocksdb.internal.db.Image;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the disk space of a store's deleted data. RocksDB compacts only while it receives writes, and a compacted file
 * stays on disk as long as a checkpoint links to it. Thread-safe.
 */
final class DiskUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(DiskUpkeep.class);
    private static final long MIN_DELETED_BYTES = 256 << 10;
    private static final long MIN_OBSOLETE_BYTES = 16 << 20;
    private static final long MAX_COMPACTION_BYTES = 256 << 20;

    /** Deleted data is worth a compaction if it exceeds the remaining data divided by this number. */
    private static final int GARBAGE_DIVISOR = 8;

    private static final int GARBAGE_DIVISOR_IF_SHORT = 128;

    /** Held while files are deleted outside the store's slots, and while the store gains slots. */
    final Object slotRange = new Object();

    private final Contents contents;
    private final EntryWriter writer;
    private final StaleRows staleRows;
    private final BooleanSupplier hasSnapshot;
    private final AtomicBoolean running = new AtomicBoolean();

    /** The files of the last two checkpoints. */
    private volatile List<Map<String, Long>> linked = List.of(Map.of(), Map.of());

    private volatile boolean checkpointsOutdated;
    private volatile boolean checkpointedRecently;
    private volatile long lastDeletedBytes;

    DiskUpkeep(Contents contents, EntryWriter writer, BooleanSupplier hasSnapshot) {
        this.contents = contents;
        this.writer = writer;
        this.staleRows = new StaleRows(contents, writer);
        this.hasSnapshot = hasSnapshot;
    }

    boolean hasOutdatedCheckpoints() {
        return checkpointsOutdated;
    }

    void checkpointBegun() {
        checkpointsOutdated = false;
        checkpointedRecently = true;
    }

    void linked(Image image) {
        linked = List.of(image.files(), linked.get(0));
    }

    /** Starts the work that is due on another thread. Must be called every few seconds. */
    void review(Database database) {
        database.checkBackgroundWork();
        if (!checkpointedRecently && hasManyObsoleteFiles(database)) {
            checkpointsOutdated = true;
        }
        checkpointedRecently = false;
        long deleted = contents.sum(contents.first, contents.last(), slot -> slot.deletedBytes);
        boolean settled = deleted - lastDeletedBytes <= deleted / 64;
        lastDeletedBytes = deleted;
        boolean compacts = deleted >= MIN_DELETED_BYTES
                && (settled || contents.node.space().isShort());
        if ((compacts
                        || contents.hasForeignRows
                        || staleRows.next(0) < KeySlot.COUNT
                        || !contents.order.mapsToRebuild().isEmpty())
                && running.compareAndSet(false, true)) {
            contents.node.workers().upkeep().execute(() -> work(database, compacts));
        }
    }

    private boolean hasManyObsoleteFiles(Database database) {
        Map<String, Long> live = database.tableFiles();
        Map<String, Long> obsolete = new HashMap<>();
        linked.forEach(obsolete::putAll);
        obsolete.keySet().removeIf(name -> !Image.isTable(name) || live.containsKey(name));
        return sum(obsolete) > (contents.node.space().isShort() ? 0 : MIN_OBSOLETE_BYTES + sum(live) / GARBAGE_DIVISOR);
    }

    private static long sum(Map<String, Long> files) {
        return files.values().stream().mapToLong(Long::longValue).sum();
    }

    private void work(Database database, boolean compacts) {
        try {
            staleRows.sweepAll();
            dropForeignRows(database);
            if (compacts && !hasSnapshot.getAsBoolean()) {
                compactDeleted(database);
            }
            contents.order.mapsToRebuild().forEach(map -> contents.order.rebuild(map, writer));
            if (!hasSnapshot.getAsBoolean() && contents.locked(contents.order::takeCompaction)) {
                compact(database, MapOrder.SLOT, MapOrder.SLOT);
            }
        } catch (StorageException | CompletionException e) {
            LOG.debug("the upkeep of a store ended early; a failed store reports its failure to the replica", e);
        } finally {
            running.set(false);
        }
    }

    private void dropForeignRows(Database database) {
        List<SlotSpan> foreign = new ArrayList<>();
        synchronized (slotRange) {
            contents.update(() -> {
                // A snapshot from before a split still needs the rows that have left.
                if (contents.hasForeignRows && !hasSnapshot.getAsBoolean()) {
                    contents.hasForeignRows = false;
                    if (contents.first > 0) {
                        foreign.add(new SlotSpan(0, contents.first - 1));
                    }
                    if (contents.last() < KeySlot.COUNT - 1) {
                        foreign.add(new SlotSpan(contents.last() + 1, KeySlot.COUNT - 1));
                    }
                }
            });
            foreign.forEach(slots -> database.deleteFiles(Rows.startOf(slots.first()), Rows.startOf(slots.last() + 1)));
        }
        foreign.forEach(slots -> compact(database, slots.first(), slots.last()));
    }

    /**
     * Compacts runs of slots that have enough deleted data. The runs are short, because a compaction needs free space.
     */
    private void compactDeleted(Database database) {
        int first = contents.find(0, slot -> slot.deletedBytes > 0);
        while (first < KeySlot.COUNT) {
            DiskSpace space = contents.node.space();
            if (space.isShort() && checkpointsOutdated) {
                return; // The previous compaction has not freed its space yet.
            }
            int from = first;
            long maxBytes = Math.min(MAX_COMPACTION_BYTES, space.freeBytes() / 4);
            long[] bytes = {0};
            int end = contents.find(
                    from, slot -> (bytes[0] += EntryWriter.diskBytes(slot.counts)) > maxBytes && slot.number > from);
            int last = Math.min(end - 1, contents.last());
            long live = contents.sum(from, last, slot -> EntryWriter.diskBytes(slot.counts));
            long deleted = contents.sum(from, last, slot -> slot.deletedBytes);
            // RocksDB also rewrites the other slots in the files of the run.
            long rewritten = Math.min(
                    live + space.scale(MAX_COMPACTION_BYTES),
                    contents.locked(() -> EntryWriter.diskBytes(contents.totals)));
            if (deleted > live / (space.isShort() ? GARBAGE_DIVISOR_IF_SHORT : GARBAGE_DIVISOR)
                    && rewritten < space.freeBytes() / 2) {
                contents.update(
                        () -> IntStream.rangeClosed(from, last).forEach(slot -> contents.slot(slot).deletedBytes = 0));
                compact(database, from, last);
            }
            first = contents.find(end, slot -> slot.deletedBytes > 0);
        }
    }

    private void compact(Database database, int first, int last) {
        database.compact(Rows.startOf(first), Rows.startOf(last + 1));
        checkpointsOutdated = true;
    }
}
