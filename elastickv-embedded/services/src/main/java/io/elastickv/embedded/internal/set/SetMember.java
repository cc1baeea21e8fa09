package io.elastickv.embedded.internal.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.List;

/** An encoded member and its score. The score is 0 in a set without scores, and where an operation needs none. */
record SetMember(Bytes bytes, double score) {
    private static final int MIN_BYTES = 1 + Double.BYTES;

    byte[] array() {
        return UnsafeBytes.array(bytes);
    }

    static void writeAll(ByteWriter out, List<SetMember> members) {
        out.putVarint(members.size());
        members.forEach(member -> out.putBytes(member.array()).putLong(Double.doubleToRawLongBits(member.score)));
    }

    static List<SetMember> readAll(ByteReader in) {
        return in.getList(
                in.getCount(MIN_BYTES),
                () -> new SetMember(
                        UnsafeBytes.wrap(in.getBytes(Limits.MAX_VALUE_BYTES)), Double.longBitsToDouble(in.getLong())));
    }
}
