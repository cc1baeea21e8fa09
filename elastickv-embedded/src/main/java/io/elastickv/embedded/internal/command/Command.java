package io.elastickv.embedded.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.util.ArrayList;
import java.util.List;

/**
 * A change of a shard's state, as it stands in the log. Everything that could differ between replicas (time,
 * randomness) is in the {@link Envelope} or in the command itself.
 */
public sealed interface Command extends Encodable {

    /**
     * Writes a key. Answered by {@link CommandResult.Written}.
     *
     * @param condition what must hold
     * @param expiry what becomes of the expiry; in the past, the key is deleted
     * @param returnPrevious whether the result carries what the key had, applied or not
     */
    record Put(byte[] key, byte[] value, Precondition condition, ExpiryChange expiry, boolean returnPrevious)
            implements Command, Step {

        public Put {
            CommandLimits.checkKey(key);
            CommandLimits.checkValue(value);
        }

        @Override
        public int type() {
            return 1;
        }

        @Override
        public void writeBody(ByteWriter out) {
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
     * Deletes a key. Answered by {@link CommandResult.Written}, applied if the key existed and the condition held.
     *
     * @param condition what must hold
     * @param returnPrevious whether the result carries what the key had
     */
    record Delete(byte[] key, Precondition condition, boolean returnPrevious) implements Command, Step {

        public Delete {
            CommandLimits.checkKey(key);
        }

        @Override
        public int type() {
            return 2;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBytes(key);
            out.put(condition);
            out.putBoolean(returnPrevious);
        }

        static Delete read(ByteReader in) {
            return new Delete(Fields.key(in), Precondition.read(in), in.getBoolean());
        }
    }

    /**
     * Adds to the decimal integer that a key holds; absent counts as 0; the expiry stays. Answered by
     * {@link CommandResult.Incremented}, {@link CommandResult.NotAnInteger} or {@link CommandResult.Overflow}.
     *
     * @param delta what to add
     */
    record Increment(byte[] key, long delta) implements Command {

        public Increment {
            CommandLimits.checkKey(key);
        }

        @Override
        public int type() {
            return 3;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBytes(key);
            out.putZigzag(delta);
        }

        static Increment read(ByteReader in) {
            return new Increment(Fields.key(in), in.getZigzag());
        }
    }

    /**
     * As {@link Increment}, but says what expiry the key gets if it is absent. Answered in the same way; as a step, by
     * a {@link CommandResult.Written} with the new value, not applied if there is none. Nodes of the first released
     * version do not know it.
     *
     * @param delta what to add
     * @param expiryOfNew the expiry of a key that did not exist; in the past, there is none afterwards
     */
    record IncrementOrCreate(byte[] key, long delta, ExpiryChange expiryOfNew) implements Command, Step {

        public IncrementOrCreate {
            CommandLimits.checkKey(key);
        }

        @Override
        public int type() {
            return 24;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBytes(key);
            out.putZigzag(delta);
            out.put(expiryOfNew);
        }

        static IncrementOrCreate read(ByteReader in) {
            return new IncrementOrCreate(Fields.key(in), in.getZigzag(), ExpiryChange.read(in));
        }
    }

    /**
     * Changes the expiry of a key; with {@link ExpiryChange#NEVER} and {@link ExpiryRule#IF_ANY} it is "persist". The
     * version of the key stays. Answered by {@link CommandResult.Expired}.
     *
     * @param expiry the new expiry; in the past, the key is deleted
     * @param rule when it takes effect
     */
    record Expire(byte[] key, ExpiryChange expiry, ExpiryRule rule) implements Command, Step {

        public Expire {
            CommandLimits.checkKey(key);
        }

        @Override
        public int type() {
            return 4;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBytes(key);
            out.put(expiry);
            out.putVarint(rule.code());
        }

        static Expire read(ByteReader in) {
            return new Expire(Fields.key(in), ExpiryChange.read(in), ExpiryRule.read(in));
        }
    }

    /**
     * Writes keys of one slot together, without expiry. Answered by {@link CommandResult.Count}: the number of pairs.
     *
     * @param keys the keys; of two equal ones the later wins
     * @param values as many values
     */
    record PutAll(List<byte[]> keys, List<byte[]> values) implements Command {

        /** Checks lengths and counts. */
        public PutAll {
            if (keys.size() != values.size()) {
                throw new IllegalArgumentException(keys.size() + " keys, " + values.size() + " values");
            }
            keys.forEach(CommandLimits::checkKey);
            values.forEach(CommandLimits::checkValue);
        }

        @Override
        public int type() {
            return 5;
        }

        @Override
        public void writeBody(ByteWriter out) {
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

    /** Deletes keys of one slot together. Answered by {@link CommandResult.Count}: how many existed. */
    record DeleteAll(List<byte[]> keys) implements Command {

        public DeleteAll {
            keys.forEach(CommandLimits::checkKey);
        }

        @Override
        public int type() {
            return 6;
        }

        @Override
        public void writeBody(ByteWriter out) {
            Fields.putKeys(out, keys);
        }
    }

    /**
     * Runs steps on keys of one slot, in order, if every requirement holds before the first. Answered by
     * {@link CommandResult.BatchDone}.
     *
     * @param requirements what must hold
     * @param steps what to do
     */
    record AtomicBatch(List<Requirement> requirements, List<Step> steps) implements Command {
        @Override
        public int type() {
            return 7;
        }

        @Override
        public void writeBody(ByteWriter out) {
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

    /** The commands on a shard as a whole. */
    sealed interface OnShard extends Command permits OwnershipCommand, LossMarker {}

    /** The commands of watches, locks and transactions, which name their slot. */
    sealed interface OnSlot extends Command
            permits TransactionCommand, LeaseCommand, WatchCommand, RestoreMarker, LimitHistory {
        int slot();
    }

    /** Deletes every key of the shard. Answered by {@link CommandResult.Done}. */
    record Clear() implements Command {
        @Override
        public int type() {
            return 8;
        }
    }

    /**
     * Opens a session, whose id is of this entry alone. Answered by {@link CommandResult.SessionOpened}.
     *
     * @param owner who opens it, for people: the name of a node
     */
    record OpenSession(String owner) implements Command {
        @Override
        public int type() {
            return 9;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBytes(ownerBytes());
        }

        private byte[] ownerBytes() {
            byte[] bytes = owner.getBytes(UTF_8);
            if (bytes.length > CommandLimits.MAX_OWNER_BYTES) {
                throw new IllegalArgumentException("session owner of " + bytes.length + " bytes");
            }
            return bytes;
        }
    }

    /**
     * Moves the log's time at least to a moment that a reader saw on a leader's clock, so that the death of a key is in
     * the log before anyone is told of it. Answered by {@link CommandResult.Done}.
     *
     * @param millis milliseconds since 1970, as {@link QueryResult.NeedsTime} gave them
     */
    record AdvanceTime(long millis) implements Command {
        @Override
        public int type() {
            return 10;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putZigzag(millis);
        }
    }

    /**
     * Deletes those of the keys, of any slots, that are expired at the log's time. Answered by
     * {@link CommandResult.Count}.
     *
     * @param keys candidates
     */
    record EvictExpired(List<byte[]> keys) implements Command {

        public EvictExpired {
            keys.forEach(CommandLimits::checkKey);
        }

        @Override
        public int type() {
            return 11;
        }

        @Override
        public void writeBody(ByteWriter out) {
            Fields.putKeys(out, keys);
        }
    }

    /**
     * From now on the shard remembers so much for retries, see
     * {@link io.elastickv.embedded.internal.shard.SessionLimits}; sessions that are idle are closed. Answered by
     * {@link CommandResult.Done}.
     */
    record LimitSessions(
            int maxSessions, long idleMillis, int maxResultsPerSession, long maxPayloadBytes, long maxHeapBytes)
            implements Command {

        public LimitSessions {
            if (maxSessions < 1
                    || idleMillis < 1
                    || maxResultsPerSession < 1
                    || maxPayloadBytes < 0
                    || maxHeapBytes < 0) {
                throw new IllegalArgumentException("limits of sessions that make no sense");
            }
        }

        @Override
        public int type() {
            return 20;
        }

        @Override
        public void writeBody(ByteWriter out) {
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
     * Deletes all keys of the shard, if it owns {@code slot}, which tells where the asker has to go on. Answered by
     * {@link CommandResult.Cleared}, or by {@link CommandResult.WrongShard}.
     *
     * @param slot one of those to clear
     */
    record ClearAround(int slot) implements Command {

        public ClearAround {
            if (slot < 0 || slot >= ScanPosition.SLOTS) {
                throw new IllegalArgumentException("slot = " + slot);
            }
        }

        @Override
        public int type() {
            return 32;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot);
        }
    }

    /** One step of an {@link AtomicBatch}. */
    sealed interface Step extends Encodable {

        /** The key concerned. */
        byte[] key();

        /** Reads type and body. */
        static Step read(ByteReader in) {
            int type = in.getByte();
            return switch (type) {
                case 1 -> Put.read(in);
                case 2 -> Delete.read(in);
                case 4 -> Expire.read(in);
                case 24 -> IncrementOrCreate.read(in);
                case 64 -> new Get(Fields.key(in));
                default -> throw new MalformedMessageException("step of type " + type);
            };
        }
    }

    /** Reads a key at this point of the batch. */
    record Get(byte[] key) implements Step {

        public Get {
            CommandLimits.checkKey(key);
        }

        @Override
        public int type() {
            return 64;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBytes(key);
        }
    }

    /**
     * A condition of a whole batch.
     *
     * @param condition what must hold before the first step
     */
    record Requirement(byte[] key, Precondition condition) {

        public Requirement {
            CommandLimits.checkKey(key);
        }
    }

    /** Reads type and body. */
    static Command read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 1 -> Put.read(in);
            case 2 -> Delete.read(in);
            case 3 -> Increment.read(in);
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
            case 40 -> TransactionCommand.Prepare.read(in);
            case 41 -> TransactionCommand.Commit.read(in);
            case 42 -> new TransactionCommand.Resolve(TransactionId.read(in), in.getBoolean());
            case 43 -> new TransactionCommand.Finish(TransactionId.read(in), Fields.slot(in), in.getBoolean());
            case 44 -> new TransactionCommand.Forget(TransactionId.read(in));
            case 45 -> LeaseCommand.read(in);
            case 46 -> new WatchCommand(Fields.slot(in), KeySelector.read(in));
            case 47 -> new LossMarker(in.getZigzag());
            case 48 -> new RestoreMarker(Fields.slot(in), in.getZigzag());
            case 49 -> LimitHistory.read(in);
            default -> throw new MalformedMessageException("command of type " + type);
        };
    }
}
