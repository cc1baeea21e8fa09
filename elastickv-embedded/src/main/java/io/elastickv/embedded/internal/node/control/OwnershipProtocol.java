package io.elastickv.embedded.internal.node.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of what a shard's leader is asked about the slots that the shard owns.
 *
 * <pre>
 * ownership   shard i32
 *   answer    nothing from one that does not lead; otherwise epoch i64 | ranges u16, each first u16, last u16
 *               | given u8 | if so: epoch i64, first u16, last u16, to i32
 * split       shard i32 | expected epoch i64 | epoch i64 | first slot u16 | child i32 | child's epoch i64
 * measure     shard i32 | first slot u16
 * give        shard i32 | expected epoch i64 | epoch i64 | first u16 | last u16 | to i32 | leader of to
 * absorb      to the leader of the shard that gave: shard i32 | to i32 | epoch i64 | first u16 | last u16 |
 *                      leader of to
 * take in     to that leader: shard i32 | the command as it is proposed
 * drop        shard i32 | epoch i64
 * remove      to any node: shard i32
 * fence       shard i32 | expected epoch i64 | epoch i64
 *   answers   as that of a change in {@link ReplicaProtocol}; of measure the text is the last slot if it is done
 * </pre>
 */
public final class OwnershipProtocol {

    /** RPC method: split a shard. */
    static final int METHOD_SPLIT = 7;

    /** RPC method: what a shard owns. */
    static final int METHOD_OWNERSHIP = 8;

    /** RPC method: how many slots fit into a piece. */
    static final int METHOD_MEASURE = 9;

    /** RPC method: give slots away. */
    static final int METHOD_GIVE = 10;

    /** RPC method: have what was given taken in. */
    static final int METHOD_ABSORB = 11;

    /** RPC method: take in what another shard gave. */
    static final int METHOD_TAKE_IN = 12;

    /** RPC method: delete what was given. */
    static final int METHOD_DROP = 13;

    /** RPC method: delete the replica of a shard that is gone. */
    public static final int METHOD_REMOVE = 14;

    /** RPC method: let nothing happen any more that expects an epoch. */
    static final int METHOD_FENCE = 18;

    /**
     * A request to split a shard; see {@link io.elastickv.embedded.internal.command.OwnershipCommand.SplitShard}. The
     * child's first members are those that the shard has then.
     */
    record Split(int shard, long expectedEpoch, long epoch, int firstSlot, int child, long childEpoch) {

        byte[] encode() {
            return ByteWriter.encode(out -> out.putInt(shard)
                    .putLong(expectedEpoch)
                    .putLong(epoch)
                    .putShort(firstSlot)
                    .putInt(child)
                    .putLong(childEpoch));
        }

        /** Decodes; an IllegalArgumentException says that it is malformed. */
        static Split decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "split",
                    bytes,
                    in -> new Split(in.getInt(), in.getLong(), in.getLong(), in.getShort(), in.getInt(), in.getLong()));
        }
    }

    /**
     * A request to give slots away; see {@link io.elastickv.embedded.internal.command.OwnershipCommand.GiveSlots}.
     *
     * @param leader of {@code to}: the slots are sent there at once, as nobody serves them meanwhile; empty if that is
     *     to be asked for later
     */
    public record Give(int shard, long expectedEpoch, long epoch, int first, int last, int to, String leader) {

        byte[] encode() {
            byte[] name = leader.getBytes(UTF_8);
            return ByteWriter.encode(out -> out.putInt(shard)
                    .putLong(expectedEpoch)
                    .putLong(epoch)
                    .putShort(first)
                    .putShort(last)
                    .putInt(to)
                    .putRaw(name));
        }

        /** Decodes; an IllegalArgumentException says that it is malformed. */
        static Give decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "slots to give",
                    bytes,
                    in -> new Give(
                            in.getInt(),
                            in.getLong(),
                            in.getLong(),
                            in.getShort(),
                            in.getShort(),
                            in.getInt(),
                            text(in)));
        }
    }

    /**
     * A request to have slots taken in that were given away.
     *
     * @param shard that gave them
     * @param to that takes them in
     * @param epoch in which they were given
     * @param leader of {@code to}
     */
    public record Absorb(int shard, int to, long epoch, int first, int last, String leader) {

        byte[] encode() {
            byte[] name = leader.getBytes(UTF_8);
            return ByteWriter.encode(out -> out.putInt(shard)
                    .putInt(to)
                    .putLong(epoch)
                    .putShort(first)
                    .putShort(last)
                    .putRaw(name));
        }

        /** Decodes; an IllegalArgumentException says that it is malformed. */
        static Absorb decode(ByteBuffer bytes) {
            Absorb absorb = ByteReader.decode(
                    "slots to absorb",
                    bytes,
                    in -> new Absorb(in.getInt(), in.getInt(), in.getLong(), in.getShort(), in.getShort(), text(in)));
            if (absorb.leader.isEmpty()) {
                throw new MalformedMessageException("slots to absorb: no leader is named");
            }
            return absorb;
        }
    }

    /**
     * What a shard owns.
     *
     * @param epoch of its ownership
     * @param slots in order
     * @param given what it gave away and has not deleted; null if there is nothing
     */
    public record Owned(
            long epoch, List<SlotRange> slots, @Nullable GivenSlots given) {

        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putLong(epoch);
                out.putShort(slots.size());
                for (SlotRange range : slots) {
                    out.putShort(range.first());
                    out.putShort(range.last());
                }
                out.putBoolean(given != null);
                if (given != null) {
                    out.putLong(given.epoch());
                    out.putShort(given.slots().first());
                    out.putShort(given.slots().last());
                    out.putInt(given.to());
                }
            });
        }

        /** Decodes; an IllegalArgumentException says that it is malformed. */
        static Owned decode(byte[] bytes) {
            return ByteReader.decode("an ownership", bytes, in -> {
                long epoch = in.getLong();
                List<SlotRange> slots = in.getList(in.getShort(), () -> new SlotRange(in.getShort(), in.getShort()));
                GivenSlots given = null;
                if (in.getBoolean()) {
                    given = new GivenSlots(in.getLong(), new SlotSpan(in.getShort(), in.getShort()), in.getInt(), 0);
                }
                return new Owned(epoch, List.copyOf(slots), given);
            });
        }
    }

    /** All that remains. */
    private static String text(ByteReader in) {
        return new String(in.getRest(), UTF_8);
    }

    private OwnershipProtocol() {}
}
