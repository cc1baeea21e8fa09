package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads one page for {@link ShardStore#scan}. */
final class KeyScan {

    /**
     * The size at which a page of scan results ends early, so that a page of long keys still fits into one response.
     */
    private static final long MAX_PAGE_BYTES = 8 << 20;

    /**
     * A page of scan results ends early after the scan has skipped this many keys. The scan skips expired keys, system
     * keys, and keys that a range delete has removed but not yet freed.
     */
    private static final int MAX_SKIPPED_KEYS = 10_000;

    private final ShardStore store;
    private final byte space;
    private final byte[] prefix;
    private final int limit;
    private final List<byte[]> found = new ArrayList<>();
    private long bytes;
    private int skipped;

    KeyScan(ShardStore store, byte space, int limit) {
        this.space = space;
        this.prefix = space == HiddenKeys.VISIBLE ? new byte[0] : ReservedKeys.systemPrefix(space);
        this.store = store;
        this.limit = limit;
    }

    ScanResult read(long fromOrder, long endOrder) {
        long position = fromOrder;
        while (position < endOrder) {
            long from = position;
            position = store.read(
                    (int) (from >>> Integer.SIZE),
                    reader -> reader instanceof Slot slot && slot.size() > 0
                            ? readSlice(slot, from, endOrder)
                            : startOfNextSlot(from));
            if (position == from) {
                return new ScanResult(found, position);
            }
        }
        store.checkKept((int) ((endOrder - 1) >>> Integer.SIZE));
        return new ScanResult(found, endOrder);
    }

    /**
     * Adds some keys of a slot to the page of scan results, and returns the next scan position. If the page is already
     * full, returns the same position.
     */
    private long readSlice(Slot slot, long from, long endOrder) {
        if (found.size() >= limit || bytes >= MAX_PAGE_BYTES || skipped >= MAX_SKIPPED_KEYS) {
            return from;
        }
        int endHash = (int) Math.min(ScanIndex.END, endOrder - ScanPosition.order(slot.number, 0));
        // If the scan has skipped many keys (such as expired ones), it will probably skip more, so read more keys at
        // once. Many short reads would be slow, because each read of a small slot sorts all its keys.
        int wanted = limit - found.size();
        ScanIndex.Slice slice = slot.scan(space, (int) from, endHash, Math.max(wanted, skipped));
        long nowMillis = slot.logTimeMillis();
        boolean checkEntries = slot.hasDeadEntries() || slot.mayHaveExpired(nowMillis);
        byte[] previous = null;
        for (byte[] key : slice.keys()) {
            if (previous != null && found.size() >= limit && ScanPosition.hash(key) != ScanPosition.hash(previous)) {
                return ScanPosition.order(slot.number, ScanPosition.hash(key));
            }
            if (ReservedKeys.isServiceState(key) || (checkEntries && !isLive(slot.describe(key), nowMillis))) {
                skipped++;
            } else {
                found.add(key);
                bytes += key.length;
            }
            previous = key;
        }
        return slice.nextHash() == ScanIndex.END
                ? startOfNextSlot(from)
                : ScanPosition.order(slot.number, slice.nextHash());
    }

    private static boolean isLive(@Nullable EntryInfo entry, long nowMillis) {
        return entry != null && !Timed.isExpired(entry.expiresAtMillis(), nowMillis);
    }

    private long startOfNextSlot(long position) {
        return ScanPosition.order(store.nextSlot((int) (position >>> Integer.SIZE) + 1, prefix), 0);
    }
}
