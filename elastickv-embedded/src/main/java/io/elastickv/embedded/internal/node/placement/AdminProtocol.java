package io.elastickv.embedded.internal.node.placement;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The bytes of what any node asks of the one that leads the catalog, on behalf of an operator or of a node that joins
 * (texts: u16 length, modified UTF-8).
 *
 * <pre>
 * request  version u8 = 1 | kind u8 | arguments u8, each a text
 *   answer state u8 | text | body, to the end
 * </pre>
 */
final class AdminProtocol {

    /** RPC method. */
    static final int METHOD_ADMIN = 26;

    private static final int VERSION = 1;
    private static final int MAX_TEXT = 8_000;

    /** The states of an answer, by their codes. */
    private static final List<State> STATES = List.of(State.DONE, State.REFUSED, State.LATER, State.NO_LEADER);

    /** What is asked for. */
    enum Kind {
        /** Name, directory's identity, address, zone: let this node in. The body is empty. */
        JOIN(0),
        /** Node: let it give away all it has. The body is the revision of the catalog that says so, i64. */
        DRAIN(1),
        /** Number of replicas. */
        REPLICATION(2),
        /** Name of the automation. */
        AUTOMATION(3),
        /** Shard, first slot of the new one. The text is the number of the operation. */
        SPLIT(4),
        /** The left shard. The text is the number of the operation. */
        MERGE(5),
        /** Shard, from, to. The text is the number of the operation. */
        MOVE(6),
        /** Shard, to. The text is the number of the operation. */
        TRANSFER(7),
        /** What would be done. The body is a plan. */
        PLAN(8),
        /** What the nodes report of their loads. The body is their reports. */
        LOADS(9),
        /** Node: let it stay, if it drains. */
        STAY(10),
        /** True or false. */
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
            throw new IllegalArgumentException("a request of kind " + code);
        }
    }

    /** A request. */
    record Request(Kind kind, List<String> arguments) {

        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putByte(VERSION);
                out.putByte(kind.code);
                out.putByte(arguments.size()).putEach(arguments, out::putText);
            });
        }

        /** @throws IllegalArgumentException if the bytes are malformed or of another version */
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
