package io.elastickv.embedded.internal.node.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The bytes with which a node asks any member to be let into its cluster (texts: u16 length, modified UTF-8).
 *
 * <pre>
 * join     version u8 = 1 | name | nodeId | address | zone | what it understands u16, 1 if that is missing
 *          | discovers u8, 0 if that is missing
 *   answer state u8 | text: the layout in which it is a member, or why it is none
 * </pre>
 */
public final class JoinProtocol {

    /** RPC method: let me in. */
    public static final int METHOD_JOIN = 24;

    private static final int VERSION = 1;

    /** The states of an answer, by their codes. */
    private static final List<State> STATES = List.of(State.DONE, State.REFUSED, State.LATER);

    /**
     * A request to be let in.
     *
     * @param discovers whether the node has a discovery, so that its address says nothing of who it is
     */
    public record Join(String name, String nodeId, PeerAddress address, String zone, int version, boolean discovers) {

        /** That of a node that runs this library. */
        public Join(String name, String nodeId, PeerAddress address, String zone) {
            this(name, nodeId, address, zone, ClusterVersion.CURRENT, false);
        }

        public byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putByte(VERSION);
                out.putText(name);
                out.putText(nodeId);
                out.putText(address.toString());
                out.putText(zone);
                out.putShort(this.version);
                out.putBoolean(discovers);
            });
        }

        /** @throws IllegalArgumentException if the bytes are malformed or of another version */
        public static Join decode(ByteBuffer buffer) {
            return ByteReader.decodeNext("a join", buffer, in -> {
                in.expectVersion(VERSION);
                return new Join(
                        in.getText(),
                        in.getText(),
                        PeerAddress.parse(in.getText()),
                        in.getText(),
                        in.hasRemaining() ? in.getShort() : ClusterVersion.FIRST,
                        in.hasRemaining() && in.getBoolean());
            });
        }
    }

    private JoinProtocol() {}

    public static byte[] encode(Answer answer) {
        return ByteWriter.encode(out ->
                out.putByte(STATES.indexOf(answer.state())).putRaw(answer.text().getBytes(UTF_8)));
    }

    public static Answer answer(ByteBuffer bytes) {
        return ByteReader.decode(
                "an answer to a join", bytes, in -> new Answer(in.getOneOf(STATES), new String(in.getRest(), UTF_8)));
    }
}
