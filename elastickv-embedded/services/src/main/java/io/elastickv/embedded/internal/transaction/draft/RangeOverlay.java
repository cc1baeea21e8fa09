package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Lists ranges as they will be after the commit: the stored entries, combined with the uncommitted writes. */
public final class RangeOverlay {

    /** Fetches a part of a range that the read set lacks. */
    public interface Fetcher {
        /** Blocks until {@link ReadSet#readRange} has succeeded, and throws an exception if it has not. */
        void fetch(KeyInterval keys, boolean reverse, int needed);
    }

    private final ReadSet reads;
    private final Set<Bytes> writtenKeys = new HashSet<>();

    /** The written keys that exist after their latest write. */
    private final NavigableMap<byte[], RangePage.Item> puts = new TreeMap<>(KeyInterval.order(false));

    public RangeOverlay(ReadSet reads) {
        this.reads = reads;
    }

    /** Records the latest write of a key. If {@code write} is null, all writes of the key have been discarded. */
    public void update(Bytes key, Draft.@Nullable Write write) {
        byte[] array = UnsafeBytes.array(key);
        if (write != null && write.value() != null) {
            puts.put(array, new RangePage.Item(array, null));
        } else {
            puts.remove(array);
        }
        if (write != null) {
            writtenKeys.add(key);
            return;
        }
        writtenKeys.remove(key);
        RangeReads stored = reads.rangesOf(key);
        if (stored != null) {
            stored.restore(array);
        }
    }

    /**
     * Returns the first {@code limit} entries of a key interval within one partition.
     *
     * <p>The commit will check that the listed part of the interval has not changed. If {@code limit} entries are
     * returned, that part ends with the last returned entry. If fewer entries are returned, that part is the whole
     * interval.
     *
     * @return the entries; an entry has no value if it stems from an uncommitted write
     */
    public List<RangePage.Item> list(KeyInterval keys, boolean reverse, int limit, Fetcher fetcher) {
        List<RangePage.Item> result = new ArrayList<>();
        KeyInterval rest = keys;
        while (!rest.isEmpty() && result.size() < limit) {
            KeyInterval head = reads.containedHead(rest, reverse);
            if (head.isEmpty()) {
                fetcher.fetch(rest, reverse, limit - result.size());
                continue;
            }
            RangeReads stored = reads.rangesOf(head);
            merge(stored, head, reverse, limit, result);
            stored.use(
                    result.size() < limit
                            ? head
                            : KeyIntervals.through(head, result.get(limit - 1).key(), reverse));
            rest = KeyIntervals.following(rest, head, reverse);
        }
        return result;
    }

    private void merge(RangeReads stored, KeyInterval keys, boolean reverse, int limit, List<RangePage.Item> result) {
        Comparator<byte[]> order = KeyInterval.order(reverse);
        Iterator<Map.Entry<byte[], StoredValue>> storedEntries = stored.visibleEntries(keys, reverse);
        Iterator<RangePage.Item> ownEntries =
                KeyIntervals.slice(puts, keys, reverse).values().iterator();
        RangePage.Item nextStored = nextNotWritten(storedEntries);
        RangePage.Item nextOwn = ownEntries.hasNext() ? ownEntries.next() : null;
        while (result.size() < limit) {
            if (nextOwn != null && (nextStored == null || order.compare(nextOwn.key(), nextStored.key()) < 0)) {
                result.add(nextOwn);
                nextOwn = ownEntries.hasNext() ? ownEntries.next() : null;
            } else if (nextStored != null) {
                result.add(nextStored);
                nextStored = nextNotWritten(storedEntries);
            } else {
                return;
            }
        }
    }

    private RangePage.@Nullable Item nextNotWritten(Iterator<Map.Entry<byte[], StoredValue>> entries) {
        while (entries.hasNext()) {
            Map.Entry<byte[], StoredValue> entry = entries.next();
            if (!writtenKeys.contains(UnsafeBytes.wrap(entry.getKey()))) {
                return new RangePage.Item(entry.getKey(), entry.getValue());
            }
            entries.remove();
        }
        return null;
    }
}
