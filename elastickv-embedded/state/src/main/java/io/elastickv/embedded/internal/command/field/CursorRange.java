package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/** The position up to which a watch has seen the changes of the slots from {@code first} to {@code last}. */
public record CursorRange(int first, int last, ChangePosition position) implements Writable {
    public CursorRange {
        Fields.checkSlotOrder(first, last);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putVarint(first).putVarint(last).put(position);
    }

    public static CursorRange read(ByteReader in) {
        return new CursorRange(Fields.slot(in), Fields.slot(in), ChangePosition.read(in));
    }
}
