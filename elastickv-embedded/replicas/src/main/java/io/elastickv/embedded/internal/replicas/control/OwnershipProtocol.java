package io.elastickv.embedded.internal.replicas.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Defines the wire format of the requests that read or change the slots that a shard owns. A request is sent to the
 * shard's leader unless noted otherwise.
 *
 * <pre>
 * ownership   shard i32
 *   response  empty if the node is not the leader; otherwise epoch i64 | ranges u16, each first u16, last u16
 *               | given u8 | if given: epoch i64, first u16, last u16, target shard i32
 * split       shard i32 | expected epoch i64 | epoch i64 | first slot u16 | child i32 | child's epoch i64
 * measure     shard i32 | first slot u16
 * give        shard i32 | expected epoch i64 | epoch i64 | first u16 | last u16 | target shard i32
 *               | target's leader
 * absorb      to the source shard's leader: shard i32 | target shard i32 | epoch i64 | first u16 | last u16
 *               | target's leader
 * take in     to the target shard's leader: shard i32 | the encoded command to propose
 * check       to the target shard's leader: shard i32 | the size of the slots, as a footprint in a memory report
 * drop        shard i32 | epoch i64
 * remove      to any node: shard i32
 * fence       shard i32 | expected epoch i64 | epoch i64
 * </pre>
 *
 * <p>The response to every request except {@code ownership} consists of a status byte and a text, like the response to
 * {@code change} in {@link ReplicaProtocol}.
 *
 * <p>A merge moves slots out of a shard in steps. The {@code measure} request gives a first slot, and asks how many
 * slots the next step can move from there. On success, the response's text is the number of the last slot that fits
 * into the step.
 */
public final class OwnershipProtocol {

    /**
     * A request to split a shard. The child starts with the members that the parent has at that time. See
     * {@link io.elastickv.embedded.internal.command.OwnershipCommand.SplitShard}.
     *
     * @param expectedEpoch the parent's ownership epoch before the split
     * @param epoch the parent's ownership epoch after the split
     * @param firstSlot the first slot of the new shard, which also receives all higher slots of the parent
     */
    public record Split(int shard, long expectedEpoch, long epoch, int firstSlot, int child, long childEpoch) {

        byte[] encode() {
            return ByteWriter.encode(out -> out.putInt(shard)
                    .putLong(expectedEpoch)
                    .putLong(epoch)
                    .putShort(firstSlot)
                    .putInt(child)
                    .putLong(childEpoch));
        }

        /** Decodes a request, or throws {@link IllegalArgumentException} if the bytes are malformed. */
        static Split decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "split",
                    bytes,
                    in -> new Split(in.getInt(), in.getLong(), in.getLong(), in.getShort(), in.getInt(), in.getLong()));
        }
    }

    /**
     * A request to give slots away. See {@link io.elastickv.embedded.internal.command.OwnershipCommand.GiveSlots}.
     *
     * @param leader the leader of the target shard {@code to}, or an empty string. If a leader is given, the source
     *     shard sends it the slots' data immediately, which keeps the slots' downtime short. With an empty string, the
     *     source shard keeps slots that need a background copy, and otherwise waits for a separate {@link Absorb}
     *     request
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

        /** Decodes a request, or throws {@link IllegalArgumentException} if the bytes are malformed. */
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
     * A request to send slots that were given away to their target shard.
     *
     * @param shard the source shard
     * @param to the target shard
     * @param epoch the version number that the source shard's slot ownership got when the shard gave the slots away
     * @param leader the leader of the target shard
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

        /** Decodes a request, or throws {@link IllegalArgumentException} if the bytes are malformed. */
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

    /** Encodes the response to an {@code ownership} request. */
    static byte[] encode(ShardStateMachine.Ownership owned) {
        List<SlotRange> slots = owned.slots().ranges();
        GivenSlots given = owned.given();
        return ByteWriter.encode(out -> {
            out.putLong(owned.epoch());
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

    /** Decodes a response, or throws {@link IllegalArgumentException} if the bytes are malformed. */
    static Ownership ownership(byte[] bytes) {
        return ByteReader.decode("an ownership", bytes, in -> {
            long epoch = in.getLong();
            List<SlotRange> slots = in.getList(in.getShort(), () -> new SlotRange(in.getShort(), in.getShort()));
            Ownership.Given given = null;
            if (in.getBoolean()) {
                given = new Ownership.Given(in.getLong(), new SlotRange(in.getShort(), in.getShort()), in.getInt());
            }
            return new Ownership(epoch, slots, given);
        });
    }

    /** Reads all remaining bytes as UTF-8 text. */
    private static String text(ByteReader in) {
        return new String(in.getRest(), UTF_8);
    }

    private OwnershipProtocol() {}
}
