package io.elastickv.embedded.internal.member;

import io.elastickv.api.Bytes;
import io.elastickv.api.MemberCall;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;
import java.util.Map;

/**
 * A request to a member.
 *
 * @param node the node that the request is for. Any other receiver forwards the request.
 * @param memberId the ID that the node must have to accept a call or a ping
 * @param headers the context of a call, such as a trace. A receiver ignores the names that it does not know.
 */
record MemberRequest(
        Kind kind,
        String node,
        String memberId,
        long timeoutNanos,
        String handler,
        Map<String, String> headers,
        Bytes body)
        implements Writable {
    private static final int VERSION = 1;
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** The order of the constants is part of the protocol. */
    enum Kind {
        /** Runs a handler. The bodies are the argument and the result. */
        CALL,
        /** Checks that a member runs. Both bodies are the stamp of the sender's table. */
        PING,
        /** Asks a node to read the table, and to join if necessary. */
        REFRESH,
        /** Asks a node for its {@link MemberSurvey.Identity}. */
        IDENTIFY,
        /** Reports that the table is missing. The body is the sender's stamp. A node with a later copy stores it. */
        RESTORE
    }

    static MemberRequest of(Kind kind, String node, long timeoutNanos) {
        return new MemberRequest(kind, node, "", timeoutNanos, "", Map.of(), Bytes.empty());
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putByte(VERSION).putByte(KINDS.indexOf(kind)).putText(node).putText(memberId);
        out.putNonNegative(timeoutNanos).putText(handler).putPairs(headers);
        out.putBytes(UnsafeBytes.array(body));
    }

    static MemberRequest read(ByteReader in) {
        return new MemberRequest(
                in.expectVersion(VERSION).getOneOf(KINDS),
                in.getText(),
                in.getText(),
                in.getNonNegative(),
                in.getText(),
                in.getPairs(),
                UnsafeBytes.wrap(in.getBytes(MemberCall.MAX_BYTES)));
    }
}
