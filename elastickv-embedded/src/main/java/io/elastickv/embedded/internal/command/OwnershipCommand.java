package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;

/** The steps of splits and merges: they change which slots a shard owns. */
public sealed interface OwnershipCommand extends Command.OnShard {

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
            implements OwnershipCommand {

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
    record GiveSlots(long expectedEpoch, long epoch, int first, int last, int to) implements OwnershipCommand {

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
    record AbsorbSlots(int from, long epoch, int first, int last, Piece piece) implements OwnershipCommand {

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
    record AbsorbPart(long attempt, int number, boolean isLast, AbsorbSlots slots) implements OwnershipCommand {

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
    record DropSlots(long epoch) implements OwnershipCommand {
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
    record RaiseEpoch(long expectedEpoch, long epoch) implements OwnershipCommand {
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

    private static void checkSlots(int first, int last) {
        if (first < 0 || first > last || last >= ScanPosition.SLOTS) {
            throw new IllegalArgumentException("slots " + first + " to " + last);
        }
    }
}
