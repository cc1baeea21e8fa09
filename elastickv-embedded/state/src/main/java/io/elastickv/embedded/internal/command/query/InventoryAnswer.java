package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeySelector;
import java.util.List;

/**
 * The result of an {@link InventoryQuery}.
 *
 * @param lastSlot the last slot that the page covers
 * @param items the maps or watches, ordered by their IDs as unsigned bytes
 * @param more whether further items may follow for the same slots
 */
public record InventoryAnswer(int lastSlot, List<Item> items, boolean more) implements SlotAnswer.OfService {

    /** The maximum length of an item's ID. The ID of a watch consists of a key, the key's length and a flag byte. */
    static final int MAX_ID_BYTES = CommandLimits.MAX_KEY_BYTES + 8;

    /**
     * The figures of one map or watch, restricted to the slots that the page covers.
     *
     * @param id the key prefix of a map, or the encoded {@link KeySelector} of a watch
     * @param entries the number of entries of a map; 0 for a watch
     * @param bytes the size of a map's keys and values, or of a watch's history
     * @param estimated whether {@code bytes} is extrapolated from a sample
     */
    public record Item(byte[] id, long entries, long bytes, boolean estimated) implements Writable {

        /** Returns the sum of this part and another part of the same map or watch. */
        public Item plus(Item other) {
            return new Item(id, entries + other.entries, bytes + other.bytes, estimated || other.estimated);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putBytes(id).putVarint(entries).putVarint(bytes).putBoolean(estimated);
        }

        static Item read(ByteReader in) {
            return new Item(in.getBytes(MAX_ID_BYTES), in.getVarint(), in.getVarint(), in.getBoolean());
        }
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(34);
        out.putVarint(lastSlot).putVarint(items.size()).putEach(items, out::put).putBoolean(more);
    }

    static InventoryAnswer read(ByteReader in) {
        return new InventoryAnswer(Fields.slot(in), in.getList(in.getCount(4), () -> Item.read(in)), in.getBoolean());
    }
}
