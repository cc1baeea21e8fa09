package io.elastickv.embedded.internal.member;

import io.elastickv.api.Bytes;
import io.elastickv.api.MemberCall;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;

/** The outcome of a {@link MemberRequest}. The body of a failure is empty or a description in UTF-8. */
record MemberReply(Status status, Bytes body) implements Writable {
    private static final int VERSION = 1;
    private static final List<Status> STATUSES = List.of(Status.values());

    /** The order of the constants is part of the protocol. */
    enum Status {
        OK,
        /** The node is closing, or is not the addressed member. */
        GONE,
        UNREACHABLE,
        BUSY,
        NO_HANDLER,
        UNREADABLE,
        HANDLER_FAILED,
        /** The request may have arrived. */
        NO_ANSWER;

        MemberReply reply() {
            return new MemberReply(this, Bytes.empty());
        }
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putByte(VERSION).putByte(STATUSES.indexOf(status)).putBytes(UnsafeBytes.array(body));
    }

    static MemberReply read(ByteReader in) {
        return new MemberReply(
                in.expectVersion(VERSION).getOneOf(STATUSES), UnsafeBytes.wrap(in.getBytes(MemberCall.MAX_BYTES)));
    }
}
