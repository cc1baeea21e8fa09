package io.elastickv.embedded.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A change to a shard's state, in the form that is stored in the log. Every input that could differ between replicas,
 * such as a time or a random number, is part of the command or its {@link Envelope}.
 */
public sealed interface Command extends Encodable, KeyUse.Declared
        permits Command.Data,
                Command.OnSlot,
                StateChange,
                Command.OpenSession,
                Command.AdvanceTime,
                Command.LimitSessions {

    default TransactionPhase phase() {
        return TransactionPhase.NONE;
    }

    /** Returns the transaction to which the command belongs, or null. */
    default @Nullable TransactionId transaction() {
        return null;
    }

    /** A command that reads or changes ordinary entries, unless a transaction has locked their keys. */
    sealed interface Data extends Command
            permits Put,
                    Delete,
                    Increment,
                    IncrementOrCreate,
                    Expire,
                    PutAll,
                    DeleteAll,
                    AtomicBatch,
                    Clear,
                    ClearAround,
                    EvictExpired,
                    DeleteUnchanged,
                    RangeCommand.Delete {

        /** Applies each kind of command. */
        interface Handler {
            CommandResult apply(Put command);

            CommandResult apply(Delete command);

            CommandResult apply(Increment command);

            CommandResult apply(IncrementOrCreate command);

            CommandResult apply(Expire command);

            CommandResult apply(PutAll command);

            CommandResult apply(DeleteAll command);

            CommandResult apply(AtomicBatch command);

            CommandResult apply(Clear command);

            CommandResult apply(ClearAround command);

            CommandResult apply(EvictExpired command);

            CommandResult apply(DeleteUnchanged command);

            CommandResult apply(RangeCommand.Delete command);
        }

        CommandResult applyTo(Handler handler);
    }

    /**
     * Writes a key. The result is {@link CommandResult.Written}.
     *
     * @param condition the condition under which the write takes effect
     * @param expiry the change to the key's expiry; a time in the past deletes the key
     * @param returnPrevious whether the result includes the previous value, even if the write is not applied
     */
    record Put(byte[] key, byte[] value, Precondition condition, ExpiryChange expiry, boolean returnPrevious)
            implements Data, Step {

        public Put {
            CommandLimits.checkKey(key);
            CommandLimits.checkValue(value);
        }

        @Override
        public boolean addsData() {
            // The condition ensures that such a put replaces a value that is at least as long.
            return !(condition instanceof Precondition.ValueIs old && value.length <= old.value().length);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(1);
            out.putBytes(key);
            out.putBytes(value);
            out.put(condition);
            out.put(expiry);
            out.putBoolean(returnPrevious);
        }

        static Put read(ByteReader in) {
            return new Put(
                    Fields.key(in), Fields.value(in), Precondition.read(in), ExpiryChange.read(in), in.getBoolean());
        }
    }

    /**
     * Deletes a key. The result is {@link CommandResult.Written}, which is marked as applied if the key existed and the
     * condition was met.
     *
     * @param condition the condition under which the delete takes effect
     * @param returnPrevious whether the result includes the previous value
     */
    record Delete(byte[] key, Precondition condition, boolean returnPrevious) implements Data, Step {

        public Delete {
            CommandLimits.checkKey(key);
        }

        @Override
        public boolean addsData() {
            return false;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(2);
            out.putBytes(key);
            out.put(condition);
            out.putBoolean(returnPrevious);
        }

        static Delete read(ByteReader in) {
            return new Delete(Fields.key(in), Precondition.read(in), in.getBoolean());
        }
    }

    /**
     * Adds a number to the decimal integer that a key stores. An absent key counts as 0, and the key's expiry is
     * unchanged. The result is {@link CommandResult.Incremented}, {@link CommandResult.NotAnInteger} or
     * {@link CommandResult.Overflow}.
     *
     * @param delta the amount to add
     */
    record Increment(byte[] key, long delta) implements Data {

        public Increment {
            CommandLimits.checkKey(key);
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofStep(new IncrementOrCreate(key, delta, ExpiryChange.NEVER));
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(3);
            out.putBytes(key);
            out.putZigzag(delta);
        }
    }

    /**
     * Like {@link Increment}, but also sets the expiry if the key is created. Nodes of release 0.0.1 do not support
     * this command.
     *
     * <p>The type of the result depends on whether {@code IncrementOrCreate} is sent alone or in a batch. Sent alone,
     * it has the same results as {@link Increment}. In a batch, its result is a {@link CommandResult.Written}. That
     * object contains the new value if the increment succeeded, and says that nothing was written if the increment
     * failed.
     *
     * @param delta the amount to add
     * @param expiryOfNew the expiry of a key that did not exist; with a time in the past, the key stays absent
     */
    record IncrementOrCreate(byte[] key, long delta, ExpiryChange expiryOfNew) implements Data, Step {

        public IncrementOrCreate {
            CommandLimits.checkKey(key);
        }

        @Override
        public boolean addsData() {
            return true;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(24);
            out.putBytes(key);
            out.putZigzag(delta);
            out.put(expiryOfNew);
        }

        static IncrementOrCreate read(ByteReader in) {
            return new IncrementOrCreate(Fields.key(in), in.getZigzag(), ExpiryChange.read(in));
        }
    }

    /**
     * Changes the expiry of a key without changing its version. To remove a key's expiry, like the Redis command
     * {@code PERSIST}, combine {@link ExpiryChange#NEVER} with {@link ExpiryRule#IF_ANY}. The result is
     * {@link CommandResult.Expired}.
     *
     * @param expiry the new expiry; a time in the past deletes the key
     * @param rule the condition under which the change takes effect
     */
    record Expire(byte[] key, ExpiryChange expiry, ExpiryRule rule) implements Data, Step {

        public Expire {
            CommandLimits.checkKey(key);
        }

        @Override
        public boolean addsData() {
            return false;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(4);
            out.putBytes(key);
            out.put(expiry);
            out.putVarint(rule.code());
        }

        static Expire read(ByteReader in) {
            return new Expire(Fields.key(in), ExpiryChange.read(in), ExpiryRule.read(in));
        }
    }

    /**
     * Atomically writes keys of one slot, without expiry. The result is a {@link CommandResult.Count} of the key-value
     * pairs.
     *
     * @param keys the keys; if a key occurs twice, the later value wins
     * @param values one value for each key
     */
    record PutAll(List<byte[]> keys, List<byte[]> values) implements Data {

        /** Validates the number and the lengths of the keys and values. */
        public PutAll {
            if (keys.size() != values.size()) {
                throw new IllegalArgumentException(
                        "there are " + keys.size() + " keys but " + values.size() + " values");
            }
            keys.forEach(CommandLimits::checkKey);
            values.forEach(CommandLimits::checkValue);
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofSteps(IntStream.range(0, keys.size())
                    .<Step>mapToObj(
                            i -> new Put(keys.get(i), values.get(i), Precondition.ALWAYS, ExpiryChange.NEVER, false))
                    .toList());
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(5);
            out.putVarint(keys.size());
            for (int i = 0; i < keys.size(); i++) {
                out.putBytes(keys.get(i));
                out.putBytes(values.get(i));
            }
        }

        static PutAll read(ByteReader in) {
            int count = in.getCount(3);
            List<byte[]> keys = new ArrayList<>(count);
            List<byte[]> values = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                keys.add(Fields.key(in));
                values.add(Fields.value(in));
            }
            return new PutAll(keys, values);
        }
    }

    /** Atomically deletes keys of one slot. The result is a {@link CommandResult.Count} of the keys that existed. */
    record DeleteAll(List<byte[]> keys) implements Data {

        public DeleteAll {
            keys.forEach(CommandLimits::checkKey);
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofDeletes(keys);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(6);
            Fields.putKeys(out, keys);
        }
    }

    /**
     * Runs a sequence of steps on keys of one slot if all requirements are met. The result is
     * {@link CommandResult.BatchDone}.
     *
     * @param requirements the conditions that are checked before the first step
     * @param steps the steps, in execution order
     */
    record AtomicBatch(List<Requirement> requirements, List<Step> steps) implements Data {
        @Override
        public KeyUse keyUse() {
            return KeyUse.ofBatch(this);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(7);
            writeBody(out);
        }

        /** Writes the fields without the type code, for use inside another record. */
        void writeBody(ByteWriter out) {
            out.putVarint(requirements.size());
            for (Requirement requirement : requirements) {
                out.putBytes(requirement.key());
                out.put(requirement.condition());
            }
            out.putVarint(steps.size());
            for (Step step : steps) {
                out.put(step);
            }
        }

        static AtomicBatch read(ByteReader in) {
            return new AtomicBatch(
                    in.getList(in.getCount(3), () -> new Requirement(Fields.key(in), Precondition.read(in))),
                    in.getList(in.getCount(3), () -> Step.read(in)));
        }
    }

    /** A command that applies to a shard as a whole. */
    sealed interface OnShard extends StateChange permits OwnershipCommand, LossMarker {}

    /** A command that names its slot explicitly, such as the commands of watches, locks and transactions. */
    sealed interface OnSlot extends Command
            permits DeleteUnchanged,
                    TransactionCommand,
                    CoordinationCommand,
                    HistoryCommand,
                    RestoreMarker,
                    RangeCommand,
                    HiddenCommand {
        int slot();

        /** Returns all slots that the shard must own to apply the command. */
        default List<Integer> slots() {
            return List.of(slot());
        }
    }

    /** Deletes every key of the shard. The result is {@link CommandResult.Done}. */
    record Clear() implements Data {
        @Override
        public KeyUse keyUse() {
            return KeyUse.ofWholeShard(KeyUse.Lookups::functionResults);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(8);
        }
    }

    /**
     * Opens a client session, whose ID is unique to this log entry. The result is {@link CommandResult.SessionOpened}.
     *
     * @param owner the name of the node that opens the session, for diagnostics
     */
    record OpenSession(String owner) implements Command, KeyUse.None {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(9);
            out.putBytes(ownerBytes());
        }

        private byte[] ownerBytes() {
            byte[] bytes = owner.getBytes(UTF_8);
            if (bytes.length > CommandLimits.MAX_OWNER_BYTES) {
                throw new IllegalArgumentException(
                        "the name of the session owner is too long (" + bytes.length + " bytes)");
            }
            return bytes;
        }
    }

    /**
     * Advances the log time to at least {@code millis}. The log time is the largest timestamp in the shard's log, and
     * is the clock by which replicas expire keys. The result is {@link CommandResult.Done}.
     *
     * <p>{@code AdvanceTime} ensures that a key's expiry is recorded in the log before any client observes it. Replicas
     * expire keys by the latest timestamp in the log, which can lag behind the leader's clock. Suppose that a key
     * expires at 12:00:05, the leader's clock shows 12:00:06, and the latest log entry is from 12:00:00. A reader of
     * that key then proposes this command first, so that all replicas agree that the key has expired.
     *
     * @param millis the time from {@link QueryResult.NeedsTime}, in milliseconds since 1970
     */
    record AdvanceTime(long millis) implements Command, KeyUse.None {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(10);
            out.putZigzag(millis);
        }
    }

    /**
     * Deletes each of the given keys that has expired according to the log time, which is the largest timestamp in the
     * shard's log. The keys may be in different slots. The result is {@link CommandResult.Count}.
     *
     * @param keys the candidates for deletion
     */
    record EvictExpired(List<byte[]> keys) implements Data {

        public EvictExpired {
            keys.forEach(CommandLimits::checkKey);
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofLookups(lookups -> lookups.expiredKeys(keys));
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(11);
            Fields.putKeys(out, keys);
        }
    }

    /**
     * Sets the shard's {@link io.elastickv.embedded.internal.shard.session.SessionLimits} and closes idle sessions. The
     * result is {@link CommandResult.Done}.
     */
    record LimitSessions(
            int maxSessions, long idleMillis, int maxResultsPerSession, long maxPayloadBytes, long maxHeapBytes)
            implements Command, KeyUse.None {

        public LimitSessions {
            if (maxSessions < 1
                    || idleMillis < 1
                    || maxResultsPerSession < 1
                    || maxPayloadBytes < 0
                    || maxHeapBytes < 0) {
                throw new IllegalArgumentException("a session limit is out of range");
            }
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(20);
            out.putVarint(maxSessions);
            out.putVarint(idleMillis);
            out.putVarint(maxResultsPerSession);
            out.putVarint(maxPayloadBytes);
            out.putVarint(maxHeapBytes);
        }

        static LimitSessions read(ByteReader in) {
            return new LimitSessions(
                    in.getVarint(Integer.MAX_VALUE),
                    in.getVarint(),
                    in.getVarint(Integer.MAX_VALUE),
                    in.getVarint(),
                    in.getVarint());
        }
    }

    /**
     * Deletes all keys of the shard that owns {@code slot}. The result is {@link CommandResult.Cleared} with the range
     * of slots that was cleared. The caller then continues with the shard that owns the next slot.
     *
     * <p>A shard that does not own {@code slot} deletes nothing and returns {@link CommandResult.WrongShard}.
     *
     * @param slot one of the slots to clear
     */
    record ClearAround(int slot) implements Data {

        public ClearAround {
            Fields.checkSlot(slot);
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofWholeShard(KeyUse.Lookups::functionResults);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(32);
            out.putVarint(slot);
        }
    }

    /** One step of an {@link AtomicBatch}. */
    sealed interface Step extends Encodable, KeyUse.Declared
            permits Put, Delete, IncrementOrCreate, Expire, Get, Patch {

        /** Returns the key that the step operates on. */
        byte[] key();

        /** Returns whether the step can make the stored data grow, so that a full node may have to refuse it. */
        boolean addsData();

        @Override
        default KeyUse keyUse() {
            return KeyUse.ofStep(this);
        }

        /** Reads a step's type code and fields. */
        static Step read(ByteReader in) {
            int type = in.getByte();
            return switch (type) {
                case 1 -> Put.read(in);
                case 2 -> Delete.read(in);
                case 4 -> Expire.read(in);
                case 24 -> IncrementOrCreate.read(in);
                case 64 -> new Get(Fields.key(in));
                case Patch.TYPE -> Patch.read(in);
                default -> throw new MalformedMessageException("unknown step type " + type);
            };
        }
    }

    /** Reads a key as the preceding steps of the batch have left it. */
    record Get(byte[] key) implements Step {

        public Get {
            CommandLimits.checkKey(key);
        }

        @Override
        public boolean addsData() {
            return false;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(64);
            out.putBytes(key);
        }
    }

    /**
     * A condition for a whole batch.
     *
     * @param condition the condition that the key must meet before the first step
     */
    record Requirement(byte[] key, Precondition condition) {

        public Requirement {
            CommandLimits.checkKey(key);
        }
    }

    /** Reads a command's type code and fields. */
    static Command read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 1 -> Put.read(in);
            case 2 -> Delete.read(in);
            case 3 -> new Increment(Fields.key(in), in.getZigzag());
            case 4 -> Expire.read(in);
            case 5 -> PutAll.read(in);
            case 6 -> new DeleteAll(Fields.keys(in));
            case 7 -> AtomicBatch.read(in);
            case 8 -> new Clear();
            case 9 -> new OpenSession(Fields.owner(in));
            case 10 -> new AdvanceTime(in.getZigzag());
            case 11 -> new EvictExpired(Fields.keys(in));
            case 12 -> OwnershipCommand.SplitShard.read(in);
            case 13 -> OwnershipCommand.GiveSlots.read(in);
            case 14 -> OwnershipCommand.AbsorbSlots.read(in);
            case 15 -> new OwnershipCommand.DropSlots(in.getVarint());
            case 16 -> new OwnershipCommand.RaiseEpoch(in.getVarint(), in.getVarint());
            case 20 -> LimitSessions.read(in);
            case 21 -> OwnershipCommand.AbsorbPart.read(in);
            case 24 -> IncrementOrCreate.read(in);
            case 32 -> new ClearAround(Fields.slot(in));
            case 40, 41, 42, 43, 44, 54, 55, 56, 57, 58, 59 -> TransactionCommand.read(type, in);
            case 45, 64, 65, 66, 67, 68, 69, 70, 71 -> CoordinationCommand.read(type, in);
            case 46 -> new WatchCommand(Fields.slot(in), KeySelector.read(in));
            case 49 -> LimitHistory.read(in);
            case 80 -> new BlockWatchCommand(Fields.slot(in), KeySelector.read(in));
            case 47 -> new LossMarker(in.getZigzag());
            case 48 -> new RestoreMarker(Fields.slot(in), in.getZigzag());
            case 50 -> RangeCommand.Delete.read(in);
            case 52 -> OwnershipCommand.CopyPart.read(in);
            case 53 -> new OwnershipCommand.DiscardCopy(CopyId.read(in));
            case 90 -> HiddenCommand.ClearSpace.read(in);
            case 91 -> HiddenCommand.DropPages.read(in);
            case 92 -> DeleteUnchanged.read(in);
            default -> throw new MalformedMessageException("unknown command type " + type);
        };
    }
}
