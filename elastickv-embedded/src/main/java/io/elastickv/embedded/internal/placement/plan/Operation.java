package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.api.Bytes;
import io.elastickv.api.OperationInfo.Kind;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.GroupName;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Something to be done to the placement. Each may take several steps, can be resumed after any of them, does nothing if
 * it is done already, and is given up if the shard's epoch is not the one it was planned for.
 */
public sealed interface Operation extends Writable {

    Kind kind();

    /** What it does, for people. */
    String description();

    /** The groups that it works on: no two operations work on the same one. */
    List<Integer> groups();

    /** Whether it is about a replica on the node, or about the node itself. */
    default boolean concerns(String name) {
        return false;
    }

    /** The slots that it is about, if it is not about whole shards. */
    default Optional<SlotRange> slots() {
        return Optional.empty();
    }

    /** What concerns one shard. */
    sealed interface OfShard extends Operation {

        /** The shard's number. */
        int shard();

        /** The shard's epoch when this was planned. */
        long epoch();

        @Override
        default List<Integer> groups() {
            return List.of(shard());
        }
    }

    /** What changes a shard's replicas. It adds before it removes. */
    sealed interface OfReplicas extends OfShard {
        /** The node that gets a replica, if one does. */
        default @Nullable String adds() {
            return null;
        }

        /** The node that loses its replica, if one does. */
        default @Nullable String removes() {
            return null;
        }

        @Override
        default boolean concerns(String name) {
            return name.equals(adds()) || name.equals(removes());
        }
    }

    /** What concerns one key. */
    sealed interface OfKey extends OfShard {
        int slot();

        Bytes key();

        @Override
        default Optional<SlotRange> slots() {
            return Optional.of(new SlotRange(slot(), slot()));
        }
    }

    /** Adds a replica: as a learner, that catches up, and then votes. Promotes a learner that is there already. */
    record AddReplica(int shard, long epoch, String node) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.ADD_REPLICA;
        }

        @Override
        public String description() {
            return "a replica of " + GroupName.of(shard) + " on " + node;
        }

        @Override
        public String adds() {
            return node;
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 1, this).putText(node);
        }
    }

    /** Removes a replica, which is not the leader. */
    record RemoveReplica(int shard, long epoch, String node) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.REMOVE_REPLICA;
        }

        @Override
        public String description() {
            return "no replica of " + GroupName.of(shard) + " on " + node;
        }

        @Override
        public String removes() {
            return node;
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 2, this).putText(node);
        }
    }

    /**
     * Adds a replica on {@code to} and, once it votes, removes the one on {@code from}. If that one leads then, it
     * hands over to {@code to} first.
     */
    record MoveReplica(int shard, long epoch, String from, String to) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.MOVE_REPLICA;
        }

        @Override
        public String description() {
            return "replica of " + GroupName.of(shard) + " from " + from + " to " + to;
        }

        @Override
        public String adds() {
            return to;
        }

        @Override
        public String removes() {
            return from;
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 3, this).putText(from).putText(to);
        }
    }

    /** Adds a replica on {@code to} and, once it votes, removes the one on {@code dead}, which is not coming back. */
    record ReplaceDeadReplica(int shard, long epoch, String dead, String to) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.REPLACE_REPLICA;
        }

        @Override
        public String description() {
            return "replica of " + GroupName.of(shard) + " on " + to + " for that of " + dead;
        }

        @Override
        public String adds() {
            return to;
        }

        @Override
        public String removes() {
            return dead;
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 4, this).putText(dead).putText(to);
        }
    }

    /** Hands the leadership over and makes {@code to} the preferred leader. */
    record TransferLeader(int shard, long epoch, String from, String to) implements OfShard {
        @Override
        public Kind kind() {
            return Kind.TRANSFER_LEADER;
        }

        @Override
        public String description() {
            return GroupName.of(shard) + " led by " + to + " instead of " + from;
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 5, this).putText(from).putText(to);
        }
    }

    /**
     * Makes a new shard of some of the slots, on the same nodes, by one entry of the log.
     *
     * @param childSlots what the new shard owns; the old one keeps the rest
     * @param childLeader the preferred leader of the new shard, to which it is handed over at once: a split alone
     *     relieves nothing. Null if there is no other replica that could lead it; then a move of a replica has to
     *     follow
     */
    record SplitShard(
            int shard,
            long epoch,
            List<SlotRange> childSlots,
            @Nullable String childLeader) implements OfShard {

        public SplitShard {
            childSlots = List.copyOf(childSlots);
        }

        @Override
        public Kind kind() {
            return Kind.SPLIT_SHARD;
        }

        @Override
        public String description() {
            return "slots " + childSlots.stream().map(Descriptions::range).collect(Collectors.joining(",")) + " of "
                    + GroupName.of(shard) + " become a shard" + (childLeader == null ? "" : ", led by " + childLeader);
        }

        @Override
        public Optional<SlotRange> slots() {
            return Optional.of(new SlotRange(
                    childSlots.get(0).first(),
                    childSlots.get(childSlots.size() - 1).last()));
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 6, this).putInt(childSlots.size());
            childSlots.forEach(range -> out.putShort(range.first()).putShort(range.last()));
            out.putOptionalText(childLeader);
        }
    }

    /**
     * Makes one shard of two with adjacent slots, the same replicas and the same leader; {@code right} ceases to be.
     */
    record MergeShards(int shard, long epoch, int right, long rightEpoch) implements OfShard {
        @Override
        public Kind kind() {
            return Kind.MERGE_SHARDS;
        }

        @Override
        public String description() {
            return GroupName.of(right) + " becomes part of " + GroupName.of(shard);
        }

        @Override
        public List<Integer> groups() {
            return List.of(shard, right);
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 7, this).putInt(right).putLong(rightEpoch);
        }
    }

    /** Spreads the reads of a key over its shard's replicas and admits its writes by a token bucket. */
    record RelieveKey(int shard, long epoch, int slot, Bytes key) implements OfKey {
        @Override
        public Kind kind() {
            return Kind.RELIEVE_KEY;
        }

        @Override
        public String description() {
            return "a key in slot " + slot + " of " + GroupName.of(shard) + " is relieved";
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 8, this).putShort(slot).putInt(key.length()).putRaw(key.toByteArray());
        }
    }

    /** Ends that. */
    record EndRelief(int shard, long epoch, int slot, Bytes key) implements OfKey {
        @Override
        public Kind kind() {
            return Kind.END_RELIEF;
        }

        @Override
        public String description() {
            return "a key in slot " + slot + " of " + GroupName.of(shard) + " is relieved no more";
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 9, this).putShort(slot).putInt(key.length()).putRaw(key.toByteArray());
        }
    }

    /** Tells a draining node that it has no replica any more and may leave. */
    record ReleaseNode(String node) implements Operation {
        @Override
        public Kind kind() {
            return Kind.RELEASE_NODE;
        }

        @Override
        public String description() {
            return "node " + node + " may leave";
        }

        @Override
        public List<Integer> groups() {
            return List.of();
        }

        @Override
        public boolean concerns(String name) {
            return node.equals(name);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(10).putText(node);
        }
    }

    private static ByteWriter begin(ByteWriter out, int code, OfShard operation) {
        return out.putByte(code).putInt(operation.shard()).putLong(operation.epoch());
    }

    /** Reads what {@link #writeTo} wrote; docs/formats.md has the bytes. */
    static Operation read(ByteReader in) {
        int code = in.getByte();
        return switch (code) {
            case 1 -> new AddReplica(in.getInt(), in.getLong(), in.getText());
            case 2 -> new RemoveReplica(in.getInt(), in.getLong(), in.getText());
            case 3 -> new MoveReplica(in.getInt(), in.getLong(), in.getText(), in.getText());
            case 4 -> new ReplaceDeadReplica(in.getInt(), in.getLong(), in.getText(), in.getText());
            case 5 -> new TransferLeader(in.getInt(), in.getLong(), in.getText(), in.getText());
            case 6 ->
                new SplitShard(
                        in.getInt(),
                        in.getLong(),
                        in.getList(in.getInt(), () -> new SlotRange(in.getShort(), in.getShort())),
                        in.getOptionalText());
            case 7 -> new MergeShards(in.getInt(), in.getLong(), in.getInt(), in.getLong());
            case 8 -> new RelieveKey(in.getInt(), in.getLong(), in.getShort(), Bytes.copyOf(in.getRaw(in.getInt())));
            case 9 -> new EndRelief(in.getInt(), in.getLong(), in.getShort(), Bytes.copyOf(in.getRaw(in.getInt())));
            case 10 -> new ReleaseNode(in.getText());
            default -> throw new MalformedMessageException("operation of kind " + code + " is not known");
        };
    }
}
