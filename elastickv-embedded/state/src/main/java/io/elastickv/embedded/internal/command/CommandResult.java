package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of applying a {@link Command}. Every replica computes the same result. */
public sealed interface CommandResult extends Encodable {

    /**
     * The result of writing or deleting a key, or of reading a key in a batch.
     *
     * @param applied whether the write took effect; for a read, whether the key exists
     * @param version the key's version after the command, or 0 if the key does not exist
     * @param previous the key's previous value, if it was requested
     */
    record Written(boolean applied, long version, @Nullable StoredValue previous) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(1);
            writeBody(out);
        }

        /** Writes the fields without the type code, for use inside another record. */
        void writeBody(ByteWriter out) {
            out.putBoolean(applied);
            out.putVarint(version);
            StoredValue.writeNullable(previous, out);
        }

        static Written read(ByteReader in) {
            return new Written(in.getBoolean(), in.getVarint(), StoredValue.readNullable(in));
        }
    }

    /**
     * The value of a counter after the increment.
     *
     * @param value the new value
     */
    record Incremented(long value) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(2);
            out.putZigzag(value);
        }
    }

    /** The value is not the decimal text of a 64-bit integer; nothing changed. */
    record NotAnInteger() implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(3);
        }
    }

    /** The sum does not fit into 64 bits; nothing changed. */
    record Overflow() implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(4);
        }
    }

    /**
     * The result of changing a key's expiry.
     *
     * @param applied whether the key existed and the rule was met
     */
    record Expired(boolean applied) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(5);
            out.putBoolean(applied);
        }
    }

    /**
     * The result of a command that operates on several keys.
     *
     * @param count the number of affected keys
     */
    record Count(long count) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(6);
            out.putVarint(count);
        }
    }

    /**
     * The result of a batch.
     *
     * @param applied whether all requirements were met, so that the steps ran
     * @param results one result per step, or an empty list if the steps did not run
     */
    record BatchDone(boolean applied, List<Written> results) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(7);
            out.putBoolean(applied);
            out.putVarint(results.size());
            for (Written result : results) {
                result.writeBody(out);
            }
        }

        static BatchDone read(ByteReader in) {
            return new BatchDone(in.getBoolean(), in.getList(in.getCount(3), () -> Written.read(in)));
        }
    }

    /**
     * A client session was opened.
     *
     * @param sessionId the ID of the session
     * @param openedMillis the log time at which the session was opened
     */
    record SessionOpened(long sessionId, long openedMillis) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(15);
            out.putVarint(sessionId);
            out.putVarint(openedMillis);
        }
    }

    /**
     * The client session has expired or never existed. The command in this log entry was not applied, but an earlier
     * attempt of the same command may have been.
     */
    record SessionUnknown() implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(9);
        }
    }

    /**
     * The client session no longer stores the result for the command's sequence number. The command in this log entry
     * was not applied, but an earlier attempt of the same command may have been.
     */
    record OutcomeForgotten() implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(10);
        }
    }

    /**
     * At least one of the command's keys belongs to a slot that the shard does not own. Nothing was changed.
     *
     * @param epoch the version of the shard's slot assignment, which the caller can compare with the epoch in its
     *     routes
     */
    record WrongShard(long epoch) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(11);
            out.putVarint(epoch);
        }
    }

    /**
     * The command's keys must all be in one slot, but are in different slots. Nothing was changed. This result is rare,
     * because the router normally rejects such a command before proposing it.
     */
    record CrossSlot() implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(12);
        }
    }

    /**
     * The results of the batch would exceed the size limit of a response. Nothing was changed.
     *
     * @param bytes the estimated size of the results
     */
    record TooLarge(long bytes) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(16);
            out.putVarint(bytes);
        }
    }

    /** The command succeeded and has no return value. */
    record Done() implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(13);
        }
    }

    /**
     * The shard was split.
     *
     * @param index the index of the split entry; the child's log starts at the next index
     */
    record ShardSplit(long index) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(14);
            out.putVarint(index);
        }
    }

    /**
     * All keys of the shard were deleted.
     *
     * @param first the first slot of the shard's contiguous range that contains the requested slot
     * @param last the last slot of that range
     */
    record Cleared(int first, int last) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(32);
            out.putVarint(first);
            out.putVarint(last);
        }
    }

    /** A transaction has locked one of the keys. Nothing was changed. */
    record Blocked(Blocker blocker) implements CommandResult {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(40);
            out.put(blocker);
        }
    }

    /**
     * The command took effect for a range of slots. The range starts at the slot given in the command and ends at
     * {@code lastSlot}.
     */
    record Covered(int lastSlot) implements CommandResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(43);
            out.putVarint(lastSlot);
        }
    }

    /** Reads a result's type code and fields. */
    static CommandResult read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 1 -> Written.read(in);
            case 2 -> new Incremented(in.getZigzag());
            case 3 -> new NotAnInteger();
            case 4 -> new Overflow();
            case 5 -> new Expired(in.getBoolean());
            case 6 -> new Count(in.getVarint());
            case 7 -> BatchDone.read(in);
            case 15 -> new SessionOpened(in.getVarint(), in.getVarint());
            case 9 -> new SessionUnknown();
            case 10 -> new OutcomeForgotten();
            case 11 -> new WrongShard(in.getVarint());
            case 12 -> new CrossSlot();
            case 13 -> new Done();
            case 14 -> new ShardSplit(in.getVarint());
            case 16 -> new TooLarge(in.getVarint());
            case 32 -> new Cleared(Fields.slot(in), Fields.slot(in));
            case 40 -> new Blocked(Blocker.read(in));
            case 41 -> new TransactionResult.Decided(in.getBoolean(), in.getBoolean(), in.getVarint());
            case 48 -> new TransactionResult.Regroup(Fields.slot(in), Fields.slot(in));
            case 42 -> new CoordinationResult.Leased(in.getZigzag());
            case 56 -> new CoordinationResult.Renewed(Fields.slot(in), SlotNumber.readAll(in));
            case 43 -> new Covered(Fields.slot(in));
            default -> throw new MalformedMessageException("unknown result type " + type);
        };
    }

    /** The results of the commands for locks and transactions. These results are declared in separate files. */
    sealed interface OfService extends CommandResult permits TransactionResult, CoordinationResult {}
}
