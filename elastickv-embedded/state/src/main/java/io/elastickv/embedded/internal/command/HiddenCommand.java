package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;

/** A command that removes many entries because of hidden entries (ADR 0029). Requires cluster version 3. */
public sealed interface HiddenCommand extends Command.OnSlot {

    /** Applies each kind of command. */
    interface Handler {
        CommandResult apply(ClearSpace command);

        CommandResult apply(DropPages command);
    }

    CommandResult applyTo(Handler handler);

    /**
     * Deletes the keys of one space in consecutive slots, starting with {@code slot}. The shard stops after a bounded
     * amount of work or at its last slot. The result is {@link CommandResult.Cleared} with the slots that were cleared.
     *
     * @param space a hidden space, or 0 for the visible keys
     */
    record ClearSpace(int slot, byte space) implements HiddenCommand {
        public ClearSpace {
            Fields.checkSpace(space);
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofWholeShard(lookups -> lookups.clearedSpace(this));
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(90);
            out.putVarint(slot).putByte(space);
        }

        static ClearSpace read(ByteReader in) {
            return new ClearSpace(Fields.slot(in), (byte) in.getByte());
        }
    }

    /**
     * Atomically deletes the owner record and all pages of a collection, if the owner record still has the given
     * version. The result is a {@link CommandResult.Count} of the deleted entries.
     */
    record DropPages(int slot, long collectionId, long ownerVersion) implements HiddenCommand {
        @Override
        public KeyUse keyUse() {
            return KeyUse.ofPages(this);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(91);
            out.putVarint(slot).putLong(collectionId).putZigzag(ownerVersion);
        }

        static DropPages read(ByteReader in) {
            return new DropPages(Fields.slot(in), in.getLong(), in.getZigzag());
        }
    }
}
