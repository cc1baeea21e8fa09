package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;

/** Reads one page for {@link ShardStore#scan}. */
final class HashScan {
    private static final long MAX_PAGE_BYTES = 8 << 20;
    private static final int MAX_SKIPPED_KEYS = 10_000;

    private final RocksStore store;
    private final byte space;
    private final int limit;
    private final List<byte[]> found = new ArrayList<>();
    private long bytes;
    private int skipped;
    private long previousOrder = -1;
    private long nextOrder;

    HashScan(RocksStore store, byte space, int limit) {
        this.store = store;
        this.space = space;
        this.limit = limit;
    }

    ScanResult read(long fromOrder, long endOrder) {
        byte[] prefix = space == HiddenKeys.VISIBLE ? Rows.NOTHING : ReservedKeys.systemPrefix(space);
        nextOrder = endOrder;
        int slot = store.nextSlot((int) (fromOrder >>> Integer.SIZE), prefix);
        while (ScanPosition.order(slot, 0) < nextOrder) {
            long start = ScanPosition.order(slot, 0);
            byte[] from = Rows.hashRow(slot, space, Math.max(0, fromOrder - start), Rows.NOTHING);
            byte[] to = Rows.hashRow(slot, space, endOrder - start, Rows.NOTHING);
            store.contents.read(slot, view -> {
                if (view.hasHashRows) {
                    view.walk(from, to, false, (row, cursor) -> visit(view, Rows.HASH.keyOf(row)));
                    return true;
                }
                return view.keys(KeyInterval.withPrefix(prefix), false, Integer.MAX_VALUE).stream()
                        .filter(key -> !ReservedKeys.isServiceState(key))
                        .map(key -> Rows.hashRow(view.number, key))
                        .filter(new KeyInterval(from, to)::contains)
                        .sorted(KeyInterval.order(false))
                        .allMatch(row -> visit(view, Rows.HASH.keyOf(row)));
            });
            slot = store.nextSlot(slot + 1, prefix);
        }
        store.checkKept((int) ((nextOrder - 1) >>> Integer.SIZE));
        return new ScanResult(found, nextOrder);
    }

    private boolean visit(SlotRows view, byte[] key) {
        long order = ScanPosition.order(view.number, ScanPosition.hash(key));
        if (order != previousOrder
                && (found.size() >= limit || bytes >= MAX_PAGE_BYTES || skipped >= MAX_SKIPPED_KEYS)) {
            nextOrder = order;
            return false;
        }
        previousOrder = order;
        if (view.hasStaleRows || view.mayHaveExpired(view.logTimeMillis())) {
            EntryInfo entry = view.describe(key);
            if (entry == null || Timed.isExpired(entry.expiresAtMillis(), view.logTimeMillis())) {
                skipped++;
                return true;
            }
        }
        found.add(key);
        bytes += key.length;
        return true;
    }
}
