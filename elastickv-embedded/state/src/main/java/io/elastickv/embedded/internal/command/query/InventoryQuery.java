package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;
import java.util.List;

/**
 * Lists one page of the maps or watches of a shard. The result is an {@link InventoryAnswer}. Requires cluster version
 * 3.
 *
 * @param slot the first slot to include; the page covers all following slots that the shard owns
 * @param after the {@link InventoryAnswer.Item#id} after which the page starts, or an empty array for the first page
 */
public record InventoryQuery(Subject subject, int slot, byte[] after) implements SlotQuery.OfService {
    private static final List<Subject> SUBJECTS = List.of(Subject.MAPS, Subject.WATCHES);

    /** The things that can be listed. */
    public enum Subject {
        MAPS,
        WATCHES
    }

    @Override
    public Execution execution() {
        return subject == Subject.MAPS ? Execution.SLOW : Execution.ON_LOOP;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(34);
        out.putByte(SUBJECTS.indexOf(subject)).putVarint(slot).putBytes(after);
    }

    static InventoryQuery read(ByteReader in) {
        return new InventoryQuery(in.getOneOf(SUBJECTS), Fields.slot(in), in.getBytes(InventoryAnswer.MAX_ID_BYTES));
    }
}
