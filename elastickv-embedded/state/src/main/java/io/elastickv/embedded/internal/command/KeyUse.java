package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.TransactionId;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * How a command uses keys. The description determines which locks block the command, which data is loaded from disk in
 * advance, whether a full node refuses the command, and whether the rate limit of a hot key applies.
 *
 * @param batches conditions and steps that read and change the same keys as the command
 * @param owner the transaction to which the batches belong, or null
 * @param legacy whether the transaction locks its keys by the rules of cluster version 2
 * @param range the range that the command deletes, or null
 * @param pages the pages of a collection that the command deletes, or null
 * @param wholeShard whether the command may delete any key of the shard
 * @param lookups names the reads whose keys depend on the shard's state. No lock delays these reads.
 */
public record KeyUse(
        List<Command.AtomicBatch> batches,
        @Nullable TransactionId owner,
        boolean legacy,
        RangeCommand.@Nullable Delete range,
        HiddenCommand.@Nullable DropPages pages,
        boolean wholeShard,
        Consumer<Lookups> lookups) {

    /** Receives descriptions of the reads whose keys a replica must look up in the shard's state. */
    public interface Lookups {
        /** The command deletes those of the keys that have expired and are not locked. */
        void expiredKeys(List<byte[]> keys);

        /** The command applies the writes that a transaction has prepared in the slots. */
        void preparedWrites(TransactionId id, List<Integer> slots);

        /** The command may delete the ephemeral entry of one ticket. */
        void entryOfTicket(long session, int slot, long ticket);

        /** The command may use all ephemeral entries that a session has in the slots. */
        void entriesOfSession(long session, List<SlotNumber> slots);

        /** The command may delete the ephemeral entries whose session has ended. */
        void orphanedEntries();

        /** The command keeps the stored results of function calls. */
        void functionResults();

        void clearedSpace(HiddenCommand.ClearSpace clear);

        void copiedEntries(OwnershipCommand.CopyPart part);
    }

    /** Requires every command to declare how it uses keys, either in its own method or by implementing {@link None}. */
    public interface Declared {
        KeyUse keyUse();
    }

    /** A command whose use of keys is always {@link #NONE}. */
    public interface None extends Declared {
        @Override
        default KeyUse keyUse() {
            return NONE;
        }
    }

    /** For a command that uses only the state of the services, which is always in memory and is never locked. */
    static final KeyUse NONE = ofLookups(KeyUse::noLookups);

    private static void noLookups(Lookups unused) {}

    static KeyUse ofStep(Command.Step step) {
        return ofSteps(List.of(step));
    }

    static KeyUse ofSteps(List<Command.Step> steps) {
        return ofBatch(new Command.AtomicBatch(List.of(), steps));
    }

    static KeyUse ofDeletes(List<byte[]> keys) {
        return ofSteps(keys.stream()
                .<Command.Step>map(key -> new Command.Delete(key, Precondition.ALWAYS, false))
                .toList());
    }

    static KeyUse ofBatch(Command.AtomicBatch batch) {
        return new KeyUse(List.of(batch), null, false, null, null, false, KeyUse::noLookups);
    }

    static KeyUse ofTransaction(TransactionId owner, List<TransactionCommand.Part> parts) {
        List<Command.AtomicBatch> batches =
                parts.stream().map(TransactionCommand.Part::batch).toList();
        return new KeyUse(batches, owner, false, null, null, false, KeyUse::noLookups);
    }

    static KeyUse ofLegacyTransaction(TransactionId owner, Command.AtomicBatch batch) {
        return new KeyUse(List.of(batch), owner, true, null, null, false, KeyUse::noLookups);
    }

    static KeyUse ofRange(RangeCommand.Delete range) {
        return new KeyUse(List.of(), null, false, range, null, false, KeyUse::noLookups);
    }

    static KeyUse ofPages(HiddenCommand.DropPages pages) {
        return new KeyUse(List.of(), null, false, null, pages, false, KeyUse::noLookups);
    }

    static KeyUse ofWholeShard(Consumer<Lookups> lookups) {
        return new KeyUse(List.of(), null, false, null, null, true, lookups);
    }

    static KeyUse ofLookups(Consumer<Lookups> lookups) {
        return new KeyUse(List.of(), null, false, null, null, false, lookups);
    }

    /** Returns the keys of all steps. */
    public List<byte[]> keys() {
        return batches.stream()
                .flatMap(batch -> batch.steps().stream())
                .map(Command.Step::key)
                .toList();
    }
}
