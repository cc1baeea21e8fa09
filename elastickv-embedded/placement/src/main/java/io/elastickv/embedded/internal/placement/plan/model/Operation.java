package io.elastickv.embedded.internal.placement.plan.model;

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
 * A change to the placement of shards and replicas. An operation may take several steps and can be resumed after any
 * step. An operation does nothing if its change has already been made.
 *
 * <p>An operation is aborted if its shard's epoch has changed since the operation was planned. The epoch is the version
 * number of the shard's set of slots.
 */
public sealed interface Operation extends Writable {

    Kind kind();

    /** Returns a description of the operation for operators. */
    String description();

    /** Returns the groups on which the operation works. At most one operation works on a group at a time. */
    List<Integer> groups();

    /**
     * Returns whether the operation affects the named node. An operation affects a node if it adds a replica there,
     * removes a replica there, or removes the node from the cluster.
     */
    default boolean concerns(String name) {
        return false;
    }

    /** Returns the affected slots, or an empty result if the operation affects whole shards. */
    default Optional<SlotRange> slots() {
        return Optional.empty();
    }

    /** An operation on a shard. */
    sealed interface OfShard extends Operation {

        /** Returns the shard's id. */
        int shard();

        /** Returns the epoch (the version of the slot ownership) that the shard had when the operation was planned. */
        long epoch();

        @Override
        default List<Integer> groups() {
            return List.of(shard());
        }
    }

    /** An operation that changes a shard's replicas. The new replica is added before the old replica is removed. */
    sealed interface OfReplicas extends OfShard {
        /** Returns the node that gains a replica, or null if there is none. */
        default @Nullable String adds() {
            return null;
        }

        /** Returns the node that loses its replica, or null if there is none. */
        default @Nullable String removes() {
            return null;
        }

        @Override
        default boolean concerns(String name) {
            return name.equals(adds()) || name.equals(removes());
        }
    }

    /** An operation on a single key. */
    sealed interface OfKey extends OfShard {
        int slot();

        Bytes key();

        @Override
        default Optional<SlotRange> slots() {
            return Optional.of(new SlotRange(slot(), slot()));
        }
    }

    /**
     * Adds a replica as a learner, and promotes the learner to a voter once it has caught up. If the node already has a
     * learner of this shard, no second replica is added, and the existing learner is promoted.
     */
    record AddReplica(int shard, long epoch, String node) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.ADD_REPLICA;
        }

        @Override
        public String description() {
            return "add a replica of " + GroupName.of(shard) + " on " + node;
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

    /**
     * Adds a replica on a disposable node as a learner, and ends once the learner has caught up. Needs cluster version
     * 5.
     */
    record AddLearner(int shard, long epoch, String node) implements OfReplicas {

        @Override
        public Kind kind() {
            return Kind.ADD_REPLICA;
        }

        @Override
        public String description() {
            return "add a non-voting replica of " + GroupName.of(shard) + " on " + node;
        }

        @Override
        public String adds() {
            return node;
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 11, this).putText(node);
        }
    }

    /** Removes a replica that is not the leader. */
    record RemoveReplica(int shard, long epoch, String node) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.REMOVE_REPLICA;
        }

        @Override
        public String description() {
            return "remove the replica of " + GroupName.of(shard) + " on " + node;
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
     * Adds a replica on {@code to} and, once that replica is a voter, removes the replica on {@code from}. If the old
     * replica is the leader at that point, it first transfers the leadership to {@code to}.
     */
    record MoveReplica(int shard, long epoch, String from, String to) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.MOVE_REPLICA;
        }

        @Override
        public String description() {
            return "move the replica of " + GroupName.of(shard) + " from " + from + " to " + to;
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

    /**
     * Adds a replica on {@code to} and, once that replica is a voter, removes the replica on the lost node
     * {@code dead}.
     */
    record ReplaceDeadReplica(int shard, long epoch, String dead, String to) implements OfReplicas {
        @Override
        public Kind kind() {
            return Kind.REPLACE_REPLICA;
        }

        @Override
        public String description() {
            return "replace the lost replica of " + GroupName.of(shard) + " on " + dead + " with a replica on " + to;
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

    /** Transfers the leadership to {@code to} and makes that node the preferred leader. */
    record TransferLeader(int shard, long epoch, String from, String to) implements OfShard {
        @Override
        public Kind kind() {
            return Kind.TRANSFER_LEADER;
        }

        @Override
        public String description() {
            return "transfer the leadership of " + GroupName.of(shard) + " from " + from + " to " + to;
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 5, this).putText(from).putText(to);
        }
    }

    /**
     * Moves some of a shard's slots into a new shard on the same nodes, by means of an entry in the shard's log.
     *
     * @param childSlots the slots of the new shard; the parent keeps the remaining slots
     * @param childLeader the node that should lead the new shard. The leadership is transferred right after the split,
     *     because a split alone moves no load. The value is null if none of the shard's followers can take the
     *     leadership. In that case, a replica has to be moved afterwards.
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
            return "split slots " + childSlots.stream().map(Descriptions::range).collect(Collectors.joining(","))
                    + " of " + GroupName.of(shard) + " into a new shard"
                    + (childLeader == null ? "" : " led by " + childLeader);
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
     * Merges the shard {@code right} into {@code shard}, after which {@code right} does not exist. The shards must have
     * adjacent slots, the same replica nodes and the same leader.
     */
    record MergeShards(int shard, long epoch, int right, long rightEpoch) implements OfShard {
        @Override
        public Kind kind() {
            return Kind.MERGE_SHARDS;
        }

        @Override
        public String description() {
            return "merge " + GroupName.of(right) + " into " + GroupName.of(shard);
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

    /**
     * Starts hot-key relief, which spreads a key's reads over the shard's replicas and limits the key's writes with a
     * token bucket.
     */
    record RelieveKey(int shard, long epoch, int slot, Bytes key) implements OfKey {
        @Override
        public Kind kind() {
            return Kind.RELIEVE_KEY;
        }

        @Override
        public String description() {
            return "start hot-key relief for a key in slot " + slot + " of " + GroupName.of(shard);
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 8, this).putShort(slot).putInt(key.length()).putRaw(key.toByteArray());
        }
    }

    /**
     * Ends the special handling of a hot key. The key's reads and writes are then handled like those of any other key.
     */
    record EndRelief(int shard, long epoch, int slot, Bytes key) implements OfKey {
        @Override
        public Kind kind() {
            return Kind.END_RELIEF;
        }

        @Override
        public String description() {
            return "end hot-key relief for a key in slot " + slot + " of " + GroupName.of(shard);
        }

        @Override
        public void writeTo(ByteWriter out) {
            begin(out, 9, this).putShort(slot).putInt(key.length()).putRaw(key.toByteArray());
        }
    }

    /** Removes a draining node from the cluster once the node has no replicas left. The node may then shut down. */
    record ReleaseNode(String node) implements Operation {
        @Override
        public Kind kind() {
            return Kind.RELEASE_NODE;
        }

        @Override
        public String description() {
            return "release the drained node " + node;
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

    /** Reads an operation that {@link #writeTo} wrote. docs/formats.md describes the encoding. */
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
            case 11 -> new AddLearner(in.getInt(), in.getLong(), in.getText());
            default -> throw new MalformedMessageException("unknown placement operation code " + code);
        };
    }
}
