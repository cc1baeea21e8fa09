package io.elastickv.embedded.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ClusterVersion;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.ByteBuffer;

/**
 * The bytes with which a node asks any member to be let into its cluster (texts: u16 length, modified UTF-8).
 *
 * <pre>
 * join     version u8 = 1 | name | nodeId | address | zone | what it understands u16, 1 if that is missing
 *   answer state u8 | text: the layout in which it is a member, or why it is none
 * </pre>
 */
final class JoinProtocol {

    /** RPC method: let me in. */
    static final int METHOD_JOIN = 24;

    private static final int VERSION = 1;

    /** A request to be let in. */
    record Join(String name, String nodeId, PeerAddress address, String zone, int version) {

        /** That of a node that runs this library. */
        Join(String name, String nodeId, PeerAddress address, String zone) {
            this(name, nodeId, address, zone, ClusterVersion.CURRENT);
        }

        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putByte(VERSION);
                out.putText(name);
                out.putText(nodeId);
                out.putText(address.toString());
                out.putText(zone);
                out.putShort(this.version);
            });
        }

        /**
         * Decodes.
         *
         * @throws IllegalArgumentException if the bytes are malformed or of another version
         */
        static Join decode(ByteBuffer buffer) {
            return ByteReader.decodeNext("a join", buffer, in -> {
                in.expectVersion(VERSION);
                return new Join(
                        in.getText(),
                        in.getText(),
                        PeerAddress.parse(in.getText()),
                        in.getText(),
                        in.hasRemaining() ? in.getShort() : ClusterVersion.FIRST);
            });
        }
    }

    /** How a request to be let in ended. */
    enum State {
        /** It is a member; the text is the layout. */
        MEMBER(0),
        /** It cannot become one; the text says why. */
        REFUSED(1),
        /** Not now; the text says why, asking again may help. */
        LATER(2);

        private final int code;

        State(int code) {
            this.code = code;
        }

        static State ofCode(int code) {
            for (State state : values()) {
                if (state.code == code) {
                    return state;
                }
            }
            throw new IllegalArgumentException("an answer of kind " + code + " to a join");
        }
    }

    /** The answer. */
    record Joined(State state, String text) {

        byte[] encode() {
            byte[] utf8 = text.getBytes(UTF_8);
            return ByteWriter.encode(out -> out.putByte(state.code).putRaw(utf8));
        }

        static Joined decode(ByteBuffer buffer) {
            State state = State.ofCode(buffer.hasRemaining() ? buffer.get() : -1);
            byte[] utf8 = new byte[buffer.remaining()];
            buffer.get(utf8);
            return new Joined(state, new String(utf8, UTF_8));
        }
    }

    private JoinProtocol() {}
}
