package io.elastickv.embedded.internal.set;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link SetRequest}.
 *
 * @param number a count or a rank; for a page, a cursor that is 0 after the last page
 * @param refusal the reason why the operation changed nothing and must fail, or null if the operation succeeded
 */
record SetReply(
        long number, List<SetMember> members, @Nullable String refusal) implements Writable {

    static SetReply of(long number) {
        return new SetReply(number, List.of(), null);
    }

    static SetReply of(long number, List<SetMember> members) {
        return new SetReply(number, members, null);
    }

    static SetReply refused(String reason) {
        return new SetReply(0, List.of(), reason);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putZigzag(number);
        SetMember.writeAll(out, members);
        out.putOptionalText(refusal);
    }

    static SetReply read(ByteReader in) {
        return new SetReply(in.getZigzag(), SetMember.readAll(in), in.getOptionalText());
    }
}
