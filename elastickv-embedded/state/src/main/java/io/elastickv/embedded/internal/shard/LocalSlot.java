package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one slot of the local replica for one transaction, on the calling thread (ADR 0044). All results together are a
 * consistent snapshot of the slot. The snapshot may be outdated and ignores locks, so a commit must validate it.
 *
 * <p>If the slot has not changed since the transaction's previous read, a read only looks up the requested keys. If the
 * slot has changed, the read also checks that the earlier results are still valid, and blocks writes to the slot during
 * that check. This class is not thread-safe, and must not be used on an event loop.
 */
public final class LocalSlot {

    private static final Logger LOG = LoggerFactory.getLogger(LocalSlot.class);

    /** Writes to the slot wait during a read, so larger reads are refused. */
    private static final int MAX_VALUE_BYTES = 1 << 20;

    private static final int MAX_KEYS = 1_000;

    /**
     * The maximum total number of key lookups that this object spends on checking that the transaction's earlier reads
     * are still valid. Beyond this number, sending regular queries to the shard is cheaper, because a query checks only
     * the keys that have changed.
     */
    private static final int MAX_CHECKED_KEYS = 8_192;

    /**
     * The result of a read.
     *
     * @param values the entry of each requested key, or null for a key that is absent
     * @param page the requested page, or null if none was requested
     */
    public record Result(
            List<@Nullable StoredValue> values, @Nullable RangePage page) {}

    private final ShardStateMachine replica;
    private final int slot;

    private @Nullable Object lastIdentity;
    private long lastChangeCount = -1;

    /**
     * The time at which keys are tested for expiry. The time advances only when the transaction's earlier results are
     * checked again.
     */
    private long snapshotMillis;

    private long checkedKeys;
    private long valueBytes;

    public LocalSlot(ShardStateMachine replica, int slot) {
        this.replica = replica;
        this.slot = slot;
    }

    public int slot() {
        return slot;
    }

    /**
     * Reads keys or a page of the slot.
     *
     * @param earlier supplies the conditions that describe everything the transaction has read so far
     * @return the result, or null if the caller must use the regular queries instead, for example because an earlier
     *     result is outdated. After a null result, this object must not be used again.
     */
    public @Nullable Result read(
            List<byte[]> keys,
            RangeQuery.@Nullable Page page,
            Supplier<List<Command.Requirement>> earlier,
            long clockMillis) {
        AppliedState state = replica.state();
        if (!state.owned.contains(slot) || keys.size() > MAX_KEYS) {
            return null;
        }
        try {
            return CachedReads.<@Nullable Result>call(() -> state.store.<@Nullable Result>read(
                    slot,
                    reader -> isUnchanged(reader) || confirm(reader, earlier.get(), clockMillis)
                            ? read(reader, keys, page, state.meter)
                            : null));
        } catch (CachedReads.Miss e) {
            lastChangeCount = -1; // The earlier reads may not have been confirmed.
            return null;
        } catch (StorageException e) {
            LOG.debug("slot {} can no longer be read from the local replica", slot, e);
            return null;
        }
    }

    /** A slot without changes is empty, whichever object represents it. */
    @SuppressWarnings("ReferenceEquality")
    private boolean isUnchanged(SlotReader reader) {
        return reader.changeCount() == lastChangeCount && (reader.identity() == lastIdentity || lastChangeCount == 0);
    }

    /**
     * Moves the snapshot to the current state of the slot. Returns whether the transaction's earlier reads are still
     * valid in that state.
     */
    private boolean confirm(SlotReader reader, List<Command.Requirement> earlier, long clockMillis) {
        lastIdentity = reader.identity();
        lastChangeCount = reader.changeCount();
        snapshotMillis = Math.max(snapshotMillis, Math.max(clockMillis, reader.logTimeMillis()));
        for (Command.Requirement read : earlier) {
            checkedKeys += read.condition() instanceof Precondition.RangeUnchanged range ? 1 + range.count() : 1;
        }
        return checkedKeys <= MAX_CHECKED_KEYS && earlier.stream().allMatch(read -> holds(reader, read));
    }

    private boolean holds(SlotReader reader, Command.Requirement read) {
        if (read.condition() instanceof Precondition.RangeUnchanged range) {
            return RangeConditions.matches(reader, range, snapshotMillis);
        }
        EntryInfo entry = reader.describe(read.key());
        return read.condition()
                .equals(
                        entry == null || Timed.isExpired(entry.expiresAtMillis(), snapshotMillis)
                                ? Precondition.ABSENT
                                : new Precondition.Unchanged(entry.version(), entry.expiresAtMillis()));
    }

    private @Nullable Result read(
            SlotReader reader, List<byte[]> keys, RangeQuery.@Nullable Page page, LoadMeter meter) {
        valueBytes = 0;
        List<@Nullable StoredValue> values = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            if (valueBytes > MAX_VALUE_BYTES) {
                return null;
            }
            StoredValue value = get(reader, key);
            meter.read(slot, key, key.length + (value == null ? 0 : value.value().length));
            values.add(value);
        }
        return new Result(values, page == null ? null : page(reader, page, meter));
    }

    private @Nullable StoredValue get(SlotReader reader, byte[] key) {
        StoredValue value = reader.get(key);
        valueBytes += value == null ? 0 : value.value().length;
        return value == null || Timed.isExpired(value.expiresAtMillis(), snapshotMillis) ? null : value;
    }

    /** Expired keys count towards the limit, so the page may be short although more entries follow. */
    private RangePage page(SlotReader reader, RangeQuery.Page query, LoadMeter meter) {
        KeyInterval range = KeyRanges.accessible(query.keys());
        List<byte[]> keys = range.isEmpty() ? List.of() : reader.keys(range, query.reverse(), query.limit());
        List<RangePage.Item> items = new ArrayList<>();
        byte[] lastKey = null;
        for (int i = 0; i < keys.size() && valueBytes <= MAX_VALUE_BYTES; i++) {
            lastKey = keys.get(i);
            StoredValue value = get(reader, lastKey);
            if (value != null) {
                items.add(new RangePage.Item(lastKey, value));
            }
        }
        meter.scanned(slot, valueBytes);
        boolean complete = keys.size() < query.limit() && valueBytes <= MAX_VALUE_BYTES;
        return new RangePage(items, complete ? null : Objects.requireNonNull(lastKey), slot);
    }
}
