package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeyBounds;

/** A command on a range of keys in one slot (ADR 0039). These commands require the third cluster version. */
public sealed interface RangeCommand extends Command.OnSlot {

    /** Returns the bounds of the range. The shard treats a range that includes system keys as empty. */
    KeyBounds keys();

    /**
     * Atomically deletes the keys of a range. The result is a {@link CommandResult.Count} of the deleted keys that had
     * not expired, or {@link CommandResult.Blocked} if a transaction has locked a key in the range.
     */
    record Delete(int slot, KeyBounds keys) implements RangeCommand, Data {

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofRange(this);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(50);
            out.putVarint(slot).put(keys);
        }

        static RangeCommand.Delete read(ByteReader in) {
            return new RangeCommand.Delete(Fields.slot(in), KeyBounds.read(in));
        }
    }
}
