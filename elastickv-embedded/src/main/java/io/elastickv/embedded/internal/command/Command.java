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

    /** The commands of watches, locks and transactions, which name their slot. */
    sealed interface OnSlot extends Command permits TransactionCommand, LeaseCommand, WatchCommand {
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
     * Splits the shard: its slots from {@code firstSlot} on become a shard of their own, in the hands of the same
     * replicas. Answered by {@link CommandResult.ShardSplit}, or by {@link CommandResult.WrongShard} if the shard has
     * another epoch, so that it is split once however often this is proposed, or if nothing would be left on one side.
     *
     * @param expectedEpoch of the shard's ownership before
     * @param epoch of the shard's ownership after
     * @param firstSlot the first slot of the new shard, which gets all from there on
     * @param newShard the new shard's id
     * @param newEpoch of the new shard's ownership
     * @param configuration the members of the new shard's group at its beginning, as the consensus encodes them
     */
    record SplitShard(long expectedEpoch, long epoch, int firstSlot, int newShard, long newEpoch, byte[] configuration)
            implements Command {

        /** Checks the numbers and the length. */
        public SplitShard {
            if (firstSlot < 1 || firstSlot >= ScanPosition.SLOTS || newShard < 0) {
                throw new IllegalArgumentException("firstSlot = " + firstSlot + ", newShard = " + newShard);
            }
            if (configuration.length > CommandLimits.MAX_CONFIGURATION_BYTES) {
                throw new IllegalArgumentException("configuration of " + configuration.length + " bytes");
            }
        }

        @Override
        public int type() {
            return 12;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(expectedEpoch);
            out.putVarint(epoch);
            out.putVarint(firstSlot);
            out.putVarint(newShard);
            out.putVarint(newEpoch);
            out.putBytes(configuration);
        }

        static SplitShard read(ByteReader in) {
            return new SplitShard(
                    in.getVarint(),
                    in.getVarint(),
                    Fields.slot(in),
                    in.getVarint(Integer.MAX_VALUE),
                    in.getVarint(),
                    in.getBytes(CommandLimits.MAX_CONFIGURATION_BYTES));
        }
    }

    /**
     * The shard gives slots away: it serves them no more, and keeps what they have until {@link DropSlots}. Answered by
     * {@link CommandResult.Done}, also if that was done before, or by {@link CommandResult.WrongShard} if the shard has
     * another epoch, or the slots are not the first of those that it has, or it keeps others already.
     *
     * @param expectedEpoch of the shard's ownership before
     * @param epoch of the shard's ownership after
     * @param first the first slot of the shard
     * @param last the last slot that is given away
     * @param to the shard that takes them in
     */
    record GiveSlots(long expectedEpoch, long epoch, int first, int last, int to) implements Command {

        public GiveSlots {
            checkSlots(first, last);
        }

        @Override
        public int type() {
            return 13;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(expectedEpoch);
            out.putVarint(epoch);
            out.putVarint(first);
            out.putVarint(last);
            out.putVarint(to);
        }

        static GiveSlots read(ByteReader in) {
            return new GiveSlots(
                    in.getVarint(), in.getVarint(), Fields.slot(in), Fields.slot(in), in.getVarint(Integer.MAX_VALUE));
        }
    }

    /**
     * The shard takes slots in that another one gave away, and serves them from now on. Answered by
     * {@link CommandResult.Done}, also if that was done before, or by {@link CommandResult.WrongShard} if its epoch is
     * not below, or the slots do not follow its own.
     *
     * @param from the shard that gave them away
     * @param epoch of {@link GiveSlots}; of the shard's ownership after
     * @param first the first of the slots
     * @param last the last of them
     * @param piece what they have
     */
    record AbsorbSlots(int from, long epoch, int first, int last, Piece piece) implements Command {

        public AbsorbSlots {
            checkSlots(first, last);
        }

        @Override
        public int type() {
            return 14;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(from);
            out.putVarint(epoch);
            out.putVarint(first);
            out.putVarint(last);
            piece.write(out);
        }

        static AbsorbSlots read(ByteReader in) {
            return new AbsorbSlots(
                    in.getVarint(Integer.MAX_VALUE), in.getVarint(), Fields.slot(in), Fields.slot(in), Piece.read(in));
        }
    }

    /**
     * A part of what the shard takes in, where that is too much for one entry: each is kept, and the last one does what
     * {@link AbsorbSlots} does, with all of them. Answered as that is, also by {@link CommandResult.WrongShard} if the
     * part before it is not there.
     *
     * @param attempt the same for all parts that belong together, and for no others of these slots
     * @param number from 0 on
     * @param isLast whether there are no more
     * @param slots with this part of what they have
     */
    record AbsorbPart(long attempt, int number, boolean isLast, AbsorbSlots slots) implements Command {

        @Override
        public int type() {
            return 21;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(attempt);
            out.putVarint(number);
            out.putBoolean(isLast);
            slots.writeBody(out);
        }

        static AbsorbPart read(ByteReader in) {
            return new AbsorbPart(
                    in.getVarint(), in.getVarint(Integer.MAX_VALUE), in.getBoolean(), AbsorbSlots.read(in));
        }

        /** Whether {@code before} is a part of the same whole. */
        public boolean continues(AbsorbPart before) {
            return attempt == before.attempt
                    && slots.from == before.slots.from
                    && slots.epoch == before.slots.epoch
                    && slots.first == before.slots.first
                    && slots.last == before.slots.last;
        }
    }

    /**
     * The shard deletes what the slots have that it gave away. Answered by {@link CommandResult.Done}, also if there is
     * nothing, or by {@link CommandResult.WrongShard} if what there is was given away in another epoch.
     *
     * @param epoch of {@link GiveSlots}
     */
    record DropSlots(long epoch) implements Command {
        @Override
        public int type() {
            return 15;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(epoch);
        }
    }

    /**
     * The shard goes on to another epoch and owns what it owned: no {@link SplitShard} or {@link GiveSlots} that
     * expects the one before can happen any more. Answered by {@link CommandResult.Done}, or by
     * {@link CommandResult.WrongShard} if the shard has another epoch already.
     *
     * @param expectedEpoch of the shard's ownership before
     * @param epoch of the shard's ownership after
     */
    record RaiseEpoch(long expectedEpoch, long epoch) implements Command {
        @Override
        public int type() {
            return 16;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(expectedEpoch);
            out.putVarint(epoch);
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

    private static void checkSlots(int first, int last) {
        if (first < 0 || first > last || last >= ScanPosition.SLOTS) {
            throw new IllegalArgumentException("slots " + first + " to " + last);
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
            case 12 -> SplitShard.read(in);
            case 13 -> GiveSlots.read(in);
            case 14 -> AbsorbSlots.read(in);
            case 15 -> new DropSlots(in.getVarint());
            case 16 -> new RaiseEpoch(in.getVarint(), in.getVarint());
            case 20 -> LimitSessions.read(in);
            case 21 -> AbsorbPart.read(in);
            case 24 -> IncrementOrCreate.read(in);
            case 32 -> new ClearAround(Fields.slot(in));
            case 40 -> TransactionCommand.Prepare.read(in);
            case 41 -> TransactionCommand.Commit.read(in);
            case 42 -> new TransactionCommand.Resolve(TransactionId.read(in), in.getBoolean());
            case 43 -> new TransactionCommand.Finish(TransactionId.read(in), Fields.slot(in), in.getBoolean());
            case 44 -> new TransactionCommand.Forget(TransactionId.read(in));
            case 45 -> LeaseCommand.read(in);
            case 46 -> new WatchCommand(Fields.slot(in), KeySelector.read(in));
            default -> throw new MalformedMessageException("command of type " + type);
        };
    }
}
