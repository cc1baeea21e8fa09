package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Defines the wire format of the requests that a node sends to the catalog's leader on behalf of an operator or of a
 * joining node. A text is encoded as a u16 length followed by modified UTF-8.
 *
 * <pre>
 * request     version u8 = 1 | kind u8 | argument count u8, each argument a text
 *   response  state u8 | text | body, in the remaining bytes
 * </pre>
 */
final class AdminProtocol {

    private static final int VERSION = 1;
    private static final int MAX_TEXT = 8_000;

    /** The states of a response. The index in this list is the code on the wire. */
    private static final List<State> STATES = List.of(State.DONE, State.REFUSED, State.LATER, State.NO_LEADER);

    /** The kind of a request. */
    enum Kind {
        /**
         * Admits a node to the cluster. The required arguments are the node's name, directory ID, address and zone. Two
         * optional arguments follow: the highest cluster version that the node supports, and whether the node uses
         * discovery. The response body is the encoded catalog (the cluster's metadata).
         */
        JOIN(0),
        /**
         * Drains the node named in the argument, which means moving all replicas off the node. The response body is an
         * i64: the revision of the catalog (the cluster's metadata) that records the drain.
         */
        DRAIN(1),
        /** Sets the replication factor to the argument. */
        REPLICATION(2),
        /** Sets the automation level to the constant named in the argument. */
        AUTOMATION(3),
        /**
         * Splits a shard. The arguments are the shard and the first slot of the new shard. The response text is the
         * operation's ID.
         */
        SPLIT(4),
        /**
         * Merges two adjacent shards. The arguments are the shard with the lower slots and the shard with the higher
         * slots. The response text is the operation's ID.
         */
        MERGE(5),
        /**
         * Moves a replica. The arguments are the shard, the source node and the target node. The response text is the
         * operation's ID.
         */
        MOVE(6),
        /**
         * Transfers a leadership. The arguments are the shard and the target node. The response text is the operation's
         * ID.
         */
        TRANSFER(7),
        /** Computes a plan without executing it. The response body is the plan. */
        PLAN(8),
        /** Reads the nodes' load reports. The response body contains the reports. */
        LOADS(9),
        /** Cancels the drain of the node named in the argument, if that node is draining. */
        STAY(10),
        /**
         * Blocks or allows the upgrade of the cluster version. With the argument "true", the cluster keeps its current
         * version even if all members support a later version. The argument "false" allows the upgrade again.
         */
        HOLD_UPGRADE(11);

        private final int code;

        Kind(int code) {
            this.code = code;
        }

        static Kind ofCode(int code) {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("unknown kind of administrative request: " + code);
        }
    }

    /** An administrative request and its arguments. */
    record Request(Kind kind, List<String> arguments) {

        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putByte(VERSION);
                out.putByte(kind.code);
                out.putByte(arguments.size()).putEach(arguments, out::putText);
            });
        }

        /**
         * Decodes a request.
         *
         * @throws IllegalArgumentException if the bytes are malformed or have an unsupported version
         */
        static Request decode(ByteBuffer buffer) {
            return ByteReader.decodeNext("a request", buffer, in -> {
                in.expectVersion(VERSION);
                Kind kind = Kind.ofCode(in.getByte());
                List<String> arguments = in.getList(in.getByte(), in::getText);
                return new Request(kind, List.copyOf(arguments));
            });
        }
    }

    private AdminProtocol() {}

    static byte[] encode(Answer answer) {
        String text = answer.text().substring(0, Math.min(answer.text().length(), MAX_TEXT));
        byte[] body = answer.body().toByteArray();
        return ByteWriter.encode(
                out -> out.putByte(STATES.indexOf(answer.state())).putText(text).putRaw(body));
    }

    static Answer answer(ByteBuffer bytes) {
        return ByteReader.decode(
                "an answer", bytes, in -> new Answer(in.getOneOf(STATES), in.getText(), Bytes.copyOf(in.getRest())));
    }
}
