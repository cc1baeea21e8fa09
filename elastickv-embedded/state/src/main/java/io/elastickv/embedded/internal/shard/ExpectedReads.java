package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.DeleteUnchanged;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.command.KeyUse;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.TransactionPhase;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.transaction.state.Intent;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the reads that commands and queries will make, for {@link Prefetch}. The list is built on the apply thread, but
 * any thread may run the reads. The state of locks, watches and transactions is left out, because every store keeps
 * that state in memory.
 */
final class ExpectedReads implements KeyUse.Lookups {
    private static final int KEYS_PER_READ = 64;
    private static final byte[] MARKS = ReservedKeys.systemPrefix(HiddenKeys.MARK);

    private final AppliedState state;
    private final ShardStore store;
    private final DiskAccess disk;
    private final List<Runnable> reads = new ArrayList<>(2);

    ExpectedReads(AppliedState state, DiskAccess disk) {
        this.state = state;
        this.store = state.store;
        this.disk = disk;
    }

    List<Runnable> all() {
        return reads;
    }

    void add(Command command) {
        KeyUse use = command.keyUse();
        for (Command.AtomicBatch batch : use.batches()) {
            batch.requirements().forEach(this::addRequirement);
            boolean plain = command.phase() == TransactionPhase.NONE
                    && !(command instanceof DeleteUnchanged)
                    && batch.steps().stream().noneMatch(CommandExecutor::returns);
            batch.steps().forEach(step -> addStep(step, plain));
        }
        use.lookups().accept(this);
        if (use.range() != null || use.pages() != null) {
            Footprint footprint = Footprint.of(command);
            addWrites(footprint.keys().keySet().stream().map(key -> key.bytes).toList());
            for (Footprint.Range range : footprint.ranges()) {
                addForSlot(range.slot(), state.system.readsOfRemoval(range.slot(), range.keys(), disk));
            }
        }
    }

    void add(Query query) {
        query.keysRead().forEach(key -> addRead(key, query.needsValues()));
        query.checks().forEach(check -> addRequirement(check.read()));
        if (query.rangeRead() instanceof RangeQuery.Page page) {
            addForSlot(page.slot(), () -> store.read(page.slot(), reader -> readPage(reader, page)));
        }
    }

    private static long readPage(SlotReader reader, RangeQuery.Page page) {
        long bytes = 0;
        KeyInterval rest = KeyRanges.accessible(page.keys());
        for (int left = page.limit() + 1; left > 0 && !rest.isEmpty(); left -= KEYS_PER_READ) {
            List<byte[]> keys = reader.keys(rest, page.reverse(), Math.min(left, KEYS_PER_READ));
            for (int i = 0; i < keys.size() && bytes < RangeQuery.Page.MAX_BYTES; i++) {
                bytes += keys.get(i).length
                        + Objects.requireNonNull(reader.get(keys.get(i))).value().length;
            }
            if (keys.size() < KEYS_PER_READ || bytes >= RangeQuery.Page.MAX_BYTES) {
                break;
            }
            rest = rest.beyond(keys.get(KEYS_PER_READ - 1), page.reverse());
        }
        return bytes;
    }

    @Override
    public void expiredKeys(List<byte[]> keys) {
        addWrites(keys);
    }

    @Override
    public void preparedWrites(TransactionId id, List<Integer> slots) {
        slots.forEach(slot -> addIntent(state.system.intents.find(id, slot)));
    }

    @Override
    public void entryOfTicket(long session, int slot, long ticket) {
        addWrites(state.system.leases.entryOfTicket(session, slot, ticket));
    }

    @Override
    public void entriesOfSession(long session, List<SlotNumber> slots) {
        addWrites(state.system.leases.entriesOfSession(session, slots));
    }

    @Override
    public void orphanedEntries() {
        addWrites(state.system.leases.orphanedEntries());
    }

    @Override
    public void functionResults() {
        reads.add(() -> state.system
                .entries
                .keys(ReservedKeys.FUNCTION_RESULTS)
                .forEach(key -> store.get(KeySlot.of(key), key)));
    }

    @Override
    public void clearedSpace(HiddenCommand.ClearSpace clear) {
        addForSlot(clear.slot(), () -> new HiddenRemoval(state.system, store).prefetch(clear, disk));
    }

    private void addWrites(List<byte[]> keys) {
        keys.forEach(key -> addWrite(key, false, false));
    }

    private void addIntent(@Nullable Intent intent) {
        if (intent != null) {
            intent.batch().steps().forEach(step -> addStep(step, false));
        }
    }

    /** Adds the reads of a merge, whose slots the store holds before the shard owns them. */
    @Override
    public void copiedEntries(OwnershipCommand.CopyPart part) {
        PartialCopy copy = state.copy();
        if (copy == null || !copy.id().equals(part.id())) {
            return; // The slots will be empty.
        }
        Stream.concat(
                        part.removedKeys().stream(),
                        part.data().entries().stream().map(MergeChunk.Entry::key))
                .forEach(key -> reads.add(() -> store.describe(KeySlot.of(key), key)));
        part.removedRanges()
                .forEach(range ->
                        reads.add(() -> disk.prepareRemoval(range.slot(), new KeyInterval(range.from(), range.to()))));
    }

    /** @param plain whether the step's command needs nothing of the old entry beyond what the step itself needs */
    private void addStep(Command.Step step, boolean plain) {
        boolean withValue = true;
        boolean unconditional = false;
        if (step instanceof Command.Put put) {
            withValue = put.returnPrevious() || put.condition() instanceof Precondition.ValueIs;
            unconditional =
                    put.condition() instanceof Precondition.Always && !(put.expiry() instanceof ExpiryChange.Keep);
        } else if (step instanceof Command.Delete delete) {
            withValue = delete.returnPrevious() || delete.condition() instanceof Precondition.ValueIs;
            unconditional = delete.condition() instanceof Precondition.Always;
        } else if (step instanceof Command.Expire) {
            withValue = false;
            int slot = KeySlot.of(step.key());
            addForSlot(slot, () -> disk.prepareExpiry(slot, step.key()));
        }
        addWrite(step.key(), withValue, plain && unconditional);
    }

    private void addRequirement(Command.Requirement required) {
        if (required.condition() instanceof Precondition.OnRange range) {
            int slot = KeySlot.of(required.key());
            addForSlot(slot, () -> RangeConditions.holds(store, slot, range, store.logTimeMillis()));
        } else {
            addRead(required.key(), required.condition() instanceof Precondition.ValueIs);
        }
    }

    /** @param blind whether the write ignores the old entry */
    private void addWrite(byte[] key, boolean withValue, boolean blind) {
        int slot = KeySlot.of(key);
        if (!state.owned.contains(slot)) {
            return;
        }
        if (blind && state.system.feeds.isEmpty()) {
            reads.add(() -> disk.prepareWrite(slot, key));
        } else {
            addRead(key, withValue || state.system.feeds.needsPreviousValue(slot, key));
        }
        if (store.nextSlot(slot, MARKS) == slot && EvictionMarks.isMarkable(key)) {
            addRead(EvictionMarks.markOf(key), false);
        }
    }

    private void addRead(byte[] key, boolean withValue) {
        int slot = KeySlot.of(key);
        addForSlot(slot, () -> {
            store.describe(slot, key);
            if (withValue) { // Even for an absent key, the lookup needs a filter or a deletion marker from the disk.
                store.get(slot, key);
            }
        });
    }

    private void addForSlot(int slot, Runnable read) {
        if (state.owned.contains(slot)) {
            reads.add(read);
        }
    }
}
