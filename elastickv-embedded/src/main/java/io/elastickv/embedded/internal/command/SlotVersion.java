package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.List;

/** Identifies a state of the record that a lock session has in one slot. Instances are ordered by slot. */
public record SlotVersion(int slot, long version) implements Comparable<SlotVersion> {
    @Override
    public int compareTo(SlotVersion other) {
        return slot != other.slot ? Integer.compare(slot, other.slot) : Long.compare(version, other.version);
    }

    static void writeAll(ByteWriter out, List<SlotVersion> records) {
        out.putVarint(records.size());
        records.forEach(record -> out.putVarint(record.slot).putVarint(record.version));
    }

    static List<SlotVersion> readAll(ByteReader in) {
        return in.getList(in.getCount(2), () -> new SlotVersion(Fields.slot(in), in.getVarint()));
    }
}
