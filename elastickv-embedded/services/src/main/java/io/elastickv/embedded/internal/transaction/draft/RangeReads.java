package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.Precondition.RangeUnchanged;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The key ranges that a transaction has read in one slot. Reads fetch ahead, so only some of the <em>fetched</em> keys
 * have been <em>used</em> for a result. The commit validates only the used keys. If an unused key changes, the data
 * that was fetched ahead is discarded, and there is no conflict.
 */
public final class RangeReads implements RecordedRead {

    /**
     * Each page is this many times as long as the previous one, so that taking entries one by one needs few requests.
     */
    private static final int READ_AHEAD_GROWTH = 4;

    private static final int MAX_READ_AHEAD = 256;

    final int slot;

    /**
     * An arbitrary key that hashes to this slot. A commit checks that the ranges that were read are unchanged, and the
     * commit's format requires a key for every check. A range has no single key, so this key is sent instead, only to
     * tell the shard which slot is meant.
     */
    private final byte[] slotKey;

    private final NavigableMap<byte[], StoredValue> entries = new TreeMap<>(KeyInterval.order(false));

    /** The fetched entries, except for some that the draft has overwritten. */
    private final NavigableMap<byte[], StoredValue> visible = new TreeMap<>(KeyInterval.order(false));

    private final KeyIntervals used = new KeyIntervals();
    private KeyIntervals fetched = new KeyIntervals();

    /**
     * The part of the latest fetched page that the caller is waiting for, or null once the caller has used it.
     *
     * <p>Entries that a range read is waiting for must not be discarded. After a concurrent write,
     * {@link #discardUnused} drops the entries that were fetched but not yet used, except for those that this field
     * covers. Without the exception, a read could fetch and drop the same page forever.
     */
    private @Nullable KeyInterval awaited;

    private int neededEntries;
    private int readAhead;

    /** The result of {@link #requirements}, or null if the fetched keys have changed since it was computed. */
    private @Nullable List<Command.Requirement> requirements;

    private long expiresAtMillis;

    /** Creates an instance for the slot of an interval, which must lie within one partition. */
    RangeReads(int slot, KeyInterval first) {
        this.slot = slot;
        this.slotKey = slotKey(first);
    }

    /** Returns a valid key in the slot of an interval, which must lie within one partition. */
    public static byte[] slotKey(KeyInterval keys) {
        return Arrays.copyOf(keys.from(), ReservedKeys.hashTagEnd(keys.from()));
    }

    /**
     * Returns the longest initial part of the interval {@code keys} that has been fetched completely. The result may be
     * empty.
     */
    KeyInterval fetchedHead(KeyInterval keys, boolean reverse) {
        return fetched.containedHead(keys, reverse);
    }

    boolean isUsed() {
        return !used.intervals().isEmpty();
    }

    boolean isFetched(byte[] key) {
        return fetched.contains(key);
    }

    /**
     * Returns an iterator, in reading order, over the entries that have been fetched from the shard for the interval
     * {@code keys}. Some entries may be obsolete, because the transaction itself has since written their keys. The
     * caller skips such an entry and calls {@link Iterator#remove}, so that later reads do not encounter the entry
     * again.
     */
    Iterator<Map.Entry<byte[], StoredValue>> visibleEntries(KeyInterval keys, boolean reverse) {
        return KeyIntervals.slice(visible, keys, reverse).entrySet().iterator();
    }

    /** Makes a stored entry visible again after the write that replaced it was discarded. */
    void restore(byte[] key) {
        StoredValue value = entries.get(key);
        if (value != null) {
            visible.put(key, value);
        }
    }

    /** Records that a result depends on a fetched interval. */
    void use(KeyInterval keys) {
        used.add(keys);
        awaited = null;
    }

    /** Records that a result depends on a fetched key, and returns the key's value or null. */
    @Nullable
    StoredValue use(byte[] key) {
        used.add(KeyInterval.ALL.atLeast(key).atMost(key));
        return entries.get(key);
    }

    /**
     * Returns the query for the first entries of the interval {@code keys}. The beginning of the interval must not have
     * been fetched yet.
     */
    RangeQuery.Page nextPage(KeyInterval keys, boolean reverse, int needed) {
        neededEntries = Math.min(needed, RangeQuery.Page.MAX_ENTRIES);
        int limit = Math.max(neededEntries, readAhead);
        readAhead = Math.min(MAX_READ_AHEAD, READ_AHEAD_GROWTH * limit);
        return new RangeQuery.Page(slot, KeyRanges.bounds(fetched.missingHead(keys, reverse)), reverse, limit);
    }

    /** Adds the answer to the query that {@link #nextPage} has returned last. */
    void add(RangeQuery.Page query, RangePage page) {
        List<RangePage.Item> items = page.items();
        KeyInterval covered = KeyRanges.accessible(query.keys());
        byte[] lastKey =
                items.size() == query.limit() ? items.get(items.size() - 1).key() : page.resumeKey();
        if (lastKey != null) {
            covered = KeyIntervals.through(covered, lastKey, query.reverse());
        }
        fetched.add(covered);
        awaited = items.size() < neededEntries
                ? covered
                : KeyIntervals.through(covered, items.get(neededEntries - 1).key(), query.reverse());
        for (RangePage.Item item : items) {
            StoredValue value = Objects.requireNonNull(item.value());
            entries.put(item.key(), value);
            visible.put(item.key(), value);
            noteExpiry(value);
        }
        requirements = null;
    }

    private void noteExpiry(StoredValue value) {
        if (value.expiresAtMillis() != 0 && (expiresAtMillis == 0 || value.expiresAtMillis() < expiresAtMillis)) {
            expiresAtMillis = value.expiresAtMillis();
        }
    }

    @Override
    public long expiresAtMillis() {
        return expiresAtMillis;
    }

    @Override
    public boolean discardUnused() {
        KeyIntervals kept = new KeyIntervals();
        used.intervals().forEach(kept::add);
        if (awaited != null) {
            kept.add(awaited);
        }
        if (kept.hasSameKeys(fetched)) {
            return false;
        }
        fetched = kept;
        entries.keySet().removeIf(key -> !kept.contains(key));
        visible.keySet().removeIf(key -> !kept.contains(key));
        expiresAtMillis = 0;
        entries.values().forEach(this::noteExpiry);
        requirements = null;
        return true;
    }

    @Override
    public List<Command.Requirement> requirements() {
        if (requirements == null) {
            requirements = requirementsFor(fetched);
        }
        return requirements;
    }

    /** Returns the requirements that a commit must validate. */
    List<Command.Requirement> usedRequirements() {
        return requirementsFor(used);
    }

    private List<Command.Requirement> requirementsFor(KeyIntervals keys) {
        List<Command.Requirement> all = new ArrayList<>();
        for (KeyInterval interval : keys.intervals()) {
            RangeUnchanged condition = RangeUnchanged.empty(KeyRanges.bounds(interval));
            for (Map.Entry<byte[], StoredValue> entry :
                    KeyIntervals.slice(entries, interval, false).entrySet()) {
                StoredValue value = entry.getValue();
                condition = condition.with(entry.getKey(), value.version(), value.expiresAtMillis());
            }
            all.add(new Command.Requirement(slotKey, condition));
        }
        return all;
    }
}
