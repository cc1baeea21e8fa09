package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.List;

/** A ticket ID or a version, together with the slot to which the number belongs. Instances are ordered by slot. */
public record SlotNumber(int slot, long number) implements Comparable<SlotNumber> {
    @Override
    public int compareTo(SlotNumber other) {
        return slot != other.slot ? Integer.compare(slot, other.slot) : Long.compare(number, other.number);
    }

    public static void writeAll(ByteWriter out, List<SlotNumber> items) {
        out.putVarint(items.size());
        items.forEach(item -> out.putVarint(item.slot).putVarint(item.number));
    }

    public static List<SlotNumber> readAll(ByteReader in) {
        return in.getList(in.getCount(2), () -> new SlotNumber(Fields.slot(in), in.getVarint()));
    }
}
