package io.elastickv.embedded.internal.backup;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.EntrySink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A copy of the entries that one shard stores for a small map. An export of a small map uses such copies instead of a
 * copy-on-write view of each whole shard.
 *
 * <p>Copying a small map has two advantages. The time depends only on the size of the map. And unlike a copy-on-write
 * view, the copy need not wait until the shard has finished writing a checkpoint.
 */
public record MapExcerpt(List<SlotRange> slots, long logTimeMillis, List<MergeChunk.Entry> entries)
        implements CapturedState {
    /** This many entries can be copied in a few milliseconds, during which the event loop is blocked. */
    private static final int MAX_ENTRIES = 4_000;

    private static final long MAX_BYTES = 2 << 20;

    /**
     * Copies the shard's transaction records and the entries whose keys start with {@code prefix}. Must be called on
     * the thread that applies the shard's log.
     *
     * <p>Returns an empty optional if there is too much data to copy. The result is also empty if {@code prefix} is not
     * the prefix of a map, because this method finds the entries through the shard's index of map keys.
     */
    public static Optional<CapturedState> of(ShardStateMachine machine, byte[] prefix) {
        if (!ReservedKeys.isOfMap(prefix)) {
            return Optional.empty();
        }
        // The copy must include the prepared transactions, which are normally kept only on the heap.
        machine.system().flush();
        try {
            return CachedReads.call(() -> copy(machine, prefix));
        } catch (CachedReads.Miss e) {
            return Optional.empty();
        }
    }

    private static Optional<CapturedState> copy(ShardStateMachine machine, byte[] prefix) {
        ShardStore store = machine.store();
        List<SlotRange> slots = machine.ownership().slots().ranges();
        List<byte[]> keys = new ArrayList<>();
        for (byte[] wanted : BackupContents.prefixesFor(prefix)) {
            slots.forEach(range -> keys.addAll(store.keys(range.first(), range.last(), wanted, MAX_ENTRIES + 1)));
        }
        if (keys.size() > MAX_ENTRIES) {
            return Optional.empty();
        }
        List<MergeChunk.Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (byte[] key : keys) {
            StoredValue entry = Objects.requireNonNull(store.get(KeySlot.of(key), key));
            bytes += key.length + entry.value().length;
            if (bytes > MAX_BYTES) {
                return Optional.empty();
            }
            entries.add(new MergeChunk.Entry(key, entry));
        }
        return Optional.of(new MapExcerpt(slots, store.logTimeMillis(), entries));
    }

    @Override
    public boolean step(EntrySink sink) throws IOException {
        for (MergeChunk.Entry entry : entries) {
            StoredValue stored = entry.value();
            sink.putEntry(entry.key(), stored.value(), stored.version(), stored.expiresAtMillis());
        }
        return false;
    }

    @Override
    public void close() {
        // The copy holds only heap memory, so there is nothing to release.
    }
}
