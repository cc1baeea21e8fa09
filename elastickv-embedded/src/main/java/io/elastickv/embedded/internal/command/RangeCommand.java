package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;

/** A command on a range of keys in one slot (ADR 0039). These commands require the third cluster version. */
public sealed interface RangeCommand extends Command.OnSlot {

    /** Returns the bounds of the range. The shard treats a range that includes system keys as empty. */
    KeyBounds keys();

    /**
     * Atomically deletes the keys of a range. The result is a {@link CommandResult.Count} of the deleted keys that had
     * not expired, or {@link CommandResult.Blocked} if a transaction has locked a key in the range.
     */
    record Delete(int slot, KeyBounds keys) implements RangeCommand {

        @Override
        public int type() {
            return 50;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).put(keys);
        }

        static Delete read(ByteReader in) {
            return new Delete(Fields.slot(in), KeyBounds.read(in));
        }
    }

    /**
     * Reserves a range of keys: asks the leader to delay new transactions on those keys, so that transactions cannot
     * keep a read or a delete of the range waiting. The command changes no key or value. The result is
     * {@link CommandResult.Blocked} while a transaction still has a lock in the range, and {@link CommandResult.Done}
     * otherwise.
     *
     * @param id a random number that identifies the reservation
     * @param active true to create or renew the reservation, false to end the reservation
     */
    record Reserve(int slot, KeyBounds keys, long id, boolean active) implements RangeCommand {

        @Override
        public int type() {
            return 51;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).put(keys).putLong(id).putBoolean(active);
        }

        static Reserve read(ByteReader in) {
            return new Reserve(Fields.slot(in), KeyBounds.read(in), in.getLong(), in.getBoolean());
        }
    }
}
