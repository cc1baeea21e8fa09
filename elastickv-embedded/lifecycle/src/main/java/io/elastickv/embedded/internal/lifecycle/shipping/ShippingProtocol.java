package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ShippingGate;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The messages between the node that ships the log and the other data nodes. They need cluster version 5. */
final class ShippingProtocol {
    private static final int VERSION = 1;

    private ShippingProtocol() {}

    static byte[] encode(Writable message) {
        return ByteWriter.encode(out -> out.putByte(VERSION).put(message));
    }

    static <T> T decode(ByteBuffer bytes, Function<ByteReader, T> fields) {
        return ByteReader.decode(
                "a message about the shipped log", bytes, in -> fields.apply(in.expectVersion(VERSION)));
    }

    private static int number(ByteReader in) {
        return in.getVarint(Integer.MAX_VALUE);
    }

    private static <T> List<T> list(ByteReader in, Function<ByteReader, T> element) {
        return in.getList(in.getCount(1), () -> element.apply(in));
    }

    private static byte[] bytes(ByteReader in) {
        return in.getBytes(Integer.MAX_VALUE);
    }

    /**
     * The last shipped entries of some groups.
     *
     * @param restorable whether the entries have a base, so that they may be committed
     * @param lagMillis how long ago the meeting place last had all committed entries
     */
    record Shipped(Map<Integer, EntryId> last, boolean restorable, long lagMillis) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(last.size());
            last.forEach((group, entry) -> out.putVarint(group).put(entry));
            out.putBoolean(restorable).putVarint(lagMillis);
        }

        static Shipped read(ByteReader in) {
            Map<Integer, EntryId> last = new TreeMap<>();
            for (int left = in.getCount(1); left > 0; left--) {
                last.put(number(in), EntryId.read(in));
            }
            return new Shipped(last, in.getBoolean(), in.getNonNegative());
        }
    }

    /**
     * Asks for a {@link NodeReport}.
     *
     * @param holdMillis for how long the leaders stop committing before they report. With 0, the leaders resume after
     *     they have reported.
     */
    record Survey(int holdMillis, Shipped shipped) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(holdMillis).put(shipped);
        }

        static Survey read(ByteReader in) {
            return new Survey(number(in), Shipped.read(in));
        }
    }

    /** A node's replicas, and when they have promised to wait. */
    record NodeReport(String directory, WaitMode promised, List<ReplicaReport> replicas) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putUtf8(directory)
                    .putByte(List.of(WaitMode.values()).indexOf(promised))
                    .putVarint(replicas.size())
                    .putEach(replicas, out::put);
        }

        static NodeReport read(ByteReader in) {
            return new NodeReport(in.getUtf8(), in.getOneOf(List.of(WaitMode.values())), list(in, ReplicaReport::read));
        }
    }

    /**
     * The state of one replica.
     *
     * @param hasShipped whether the replica has all entries that the survey has named as shipped
     * @param liveBytes the approximate size that a snapshot would have
     * @param given the slots that the shard has given away in a merge, and still stores
     */
    record ReplicaReport(
            int group,
            String member,
            long term,
            boolean hasShipped,
            long liveBytes,
            List<SlotRange> owned,
            List<SlotRange> given,
            ShippingGate.@Nullable Lead lead)
            implements Writable {
        String node() {
            return MemberId.node(member);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(group)
                    .putUtf8(member)
                    .putVarint(term)
                    .putBoolean(hasShipped)
                    .putVarint(liveBytes);
            for (List<SlotRange> slots : List.of(owned, given)) {
                out.putVarint(slots.size())
                        .putEach(slots, range -> out.putShort(range.first()).putShort(range.last()));
            }
            out.putBoolean(lead != null);
            if (lead != null) {
                out.put(lead.committed())
                        .put(lead.stored())
                        .putBytes(lead.members().encode());
                out.putVarint(lead.voters().size())
                        .putEach(lead.voters(), out::putUtf8)
                        .putBoolean(lead.waits());
            }
        }

        static ReplicaReport read(ByteReader in) {
            return new ReplicaReport(
                    number(in),
                    in.getUtf8(),
                    in.getNonNegative(),
                    in.getBoolean(),
                    in.getNonNegative(),
                    slots(in),
                    slots(in),
                    in.getBoolean() ? readLead(in) : null);
        }

        private static List<SlotRange> slots(ByteReader in) {
            return list(in, range -> new SlotRange(range.getShort(), range.getShort()));
        }

        private static ShippingGate.Lead readLead(ByteReader in) {
            return new ShippingGate.Lead(
                    EntryId.read(in),
                    EntryId.read(in),
                    Configuration.decode(bytes(in)),
                    list(in, ByteReader::getUtf8),
                    in.getBoolean());
        }
    }

    /** Asks for a {@link Chunk} of the entries that follow {@code after}. */
    record Read(int group, EntryId after, long toIndex) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(group).put(after).putVarint(toIndex);
        }

        static Read read(ByteReader in) {
            return new Read(number(in), EntryId.read(in), in.getNonNegative());
        }
    }

    /**
     * Consecutive entries.
     *
     * @param gone whether the replica will never have the requested entries
     * @param run the entries as an item of the log, or nothing
     * @param splits the splits among the entries
     */
    @SuppressWarnings("ArrayRecordComponent") // Chunks are never compared.
    record Chunk(boolean gone, EntryId last, byte[] run, List<Split> splits) implements Writable {
        static Chunk empty(Read request, boolean gone) {
            return new Chunk(gone, request.after, new byte[0], List.of());
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putBoolean(gone).put(last).putBytes(run).putVarint(splits.size());
            splits.forEach(
                    split -> out.putVarint(split.child).putVarint(split.index).putBytes(split.members.encode()));
        }

        static Chunk read(ByteReader in) {
            return new Chunk(
                    in.getBoolean(),
                    EntryId.read(in),
                    bytes(in),
                    list(
                            in,
                            split -> new Split(
                                    number(split), split.getNonNegative(), Configuration.decode(bytes(split)))));
        }
    }

    /** An entry that creates a shard if it is applied successfully. */
    record Split(int child, long index, Configuration members) {}

    static byte[] encodeOffer(ShippingGate.Offer offer) {
        return encode(out -> out.putVarint(offer.group())
                .put(offer.last())
                .putVarint(offer.commands().size())
                .putEach(offer.commands(), out::putBytes));
    }

    static ShippingGate.Offer readOffer(ByteReader in) {
        return new ShippingGate.Offer(number(in), EntryId.read(in), list(in, ShippingProtocol::bytes));
    }
}
