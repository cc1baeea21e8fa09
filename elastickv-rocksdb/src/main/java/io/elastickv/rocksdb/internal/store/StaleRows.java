package io.elastickv.rocksdb.internal.store;

import io.elastickv.api.KeySlot;
import io.elastickv.rocksdb.internal.db.Changes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Deletes the expiry and hash rows that range deletions have left behind. The methods block. */
final class StaleRows {
    private static final int ROWS_PER_STEP = 64;

    private final Contents contents;
    private final EntryWriter writer;

    StaleRows(Contents contents, EntryWriter writer) {
        this.contents = contents;
        this.writer = writer;
    }

    /** Returns the next slot to sweep. A sweep reads the slot's whole indexes, so it waits for enough stale rows. */
    int next(int from) {
        return contents.find(from, slot -> slot.staleKeys > slot.counts.keys / 4);
    }

    void sweepAll() {
        for (int slot = next(0); slot < KeySlot.COUNT; slot = next(slot + 1)) {
            sweep(slot);
        }
    }

    private void sweep(int number) {
        SlotState slot = contents.locked(() -> contents.slot(number));
        long staleKeys = contents.locked(() -> slot.staleKeys);
        byte[] position = Rows.EXPIRY.row(number, Rows.NOTHING);
        while (position != null) {
            contents.database().flushes().whenWritable().join();
            position = step(number, position);
        }
        contents.update(() -> {
            if (contents.slot(number) == slot) {
                slot.staleKeys -= staleKeys;
            }
        });
    }

    /** Sweeps some rows, and returns the next position, or null at the end of the slot. */
    private byte @Nullable [] step(int number, byte[] position) {
        List<byte[]> rows = new ArrayList<>();
        List<byte[]> stale = contents.read(number, view -> {
            view.walk(
                    position,
                    Rows.startOf(number + 1),
                    false,
                    (row, cursor) -> rows.add(row) && rows.size() < ROWS_PER_STEP);
            return rows.stream().filter(view::isStale).toList();
        });
        // A key may have been written again. The second check is under the lock, but finds its data in the cache.
        contents.update(() -> {
            Changes changes = new Changes();
            stale.stream()
                    .filter(new SlotRows(contents, contents.slot(number), false)::isStale)
                    .forEach(changes::delete);
            writer.write(changes);
        });
        return rows.size() < ROWS_PER_STEP ? null : Rows.after(rows.get(ROWS_PER_STEP - 1));
    }
}
