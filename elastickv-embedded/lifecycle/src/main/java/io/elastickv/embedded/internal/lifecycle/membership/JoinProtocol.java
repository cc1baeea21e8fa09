package io.elastickv.embedded.internal.lifecycle.membership;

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
 * Defines the wire format of the join request, which a node may send to any member of a cluster. A text in the request
 * is encoded as a u16 length followed by modified UTF-8.
 *
 * <pre>
 * join        version u8 = 1 | name | nodeId | address | zone | highest supported cluster version u16, 1 if absent
 *               | uses discovery u8, 0 if absent | is listed in a meeting place u8, absent if 0
 *   response  state u8 | UTF-8 in the remaining bytes: the layout that includes the node, or why it was not admitted
 * </pre>
 */
public final class JoinProtocol {

    private static final int VERSION = 1;

    /** The states of a response. The index in this list is the code on the wire. */
    private static final List<State> STATES = List.of(State.DONE, State.REFUSED, State.LATER);

    /**
     * A request to join a cluster.
     *
     * @param discovers whether the node finds its peers through a discovery function. If so, the cluster cannot
     *     identify the node by its address
     * @param listed whether the node has entered itself in the record of its meeting place
     */
    public record Join(
            String name,
            String nodeId,
            PeerAddress address,
            String zone,
            int version,
            boolean discovers,
            boolean listed) {

        /**
         * Creates the join request of a node that supports the current cluster version and does not use a discovery
         * mechanism to find its peers.
         */
        public Join(String name, String nodeId, PeerAddress address, String zone) {
            this(name, nodeId, address, zone, ClusterVersion.CURRENT, false, false);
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
                if (listed) {
                    out.putBoolean(true);
                }
            });
        }

        /**
         * Decodes a request.
         *
         * @throws IllegalArgumentException if the bytes are malformed or have an unsupported version
         */
        public static Join decode(ByteBuffer buffer) {
            return ByteReader.decodeNext("a join", buffer, in -> {
                in.expectVersion(VERSION);
                return new Join(
                        in.getText(),
                        in.getText(),
                        PeerAddress.parse(in.getText()),
                        in.getText(),
                        in.hasRemaining() ? in.getShort() : ClusterVersion.FIRST,
                        in.hasRemaining() && in.getBoolean(),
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
