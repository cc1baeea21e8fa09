package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.node.directory.ShardBirth;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.core.Configuration;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of what nodes ask of each other about replicas (texts: u16 length, modified UTF-8).
 *
 * <pre>
 * make, to the node    shard i32 | nodeId of its directory | key | birth of the shard, empty if the cluster
 *                      was formed with it
 *                        | committed configuration, to the end
 *   answer             made u8 | key of the replica that is there now, or why there is none
 * change, to a leader  shard i32 | what u8 (1 add, 2 remove) | node
 *   answer             state u8 | text
 * </pre>
 */
public final class ReplicaProtocol {

    /** RPC method: make a replica. */
    public static final int METHOD_MAKE = 5;

    /** RPC method: change a shard's replicas. */
    static final int METHOD_CHANGE = 6;

    /** The states of an answer, by their codes. */
    private static final List<State> STATES = List.of(State.NO_LEADER, State.DONE, State.LATER, State.REFUSED);

    /**
     * A request to make a replica.
     *
     * @param birth how the shard began; null if the cluster was formed with it
     */
    public record Make(
            int shard,
            String nodeId,
            ReplicaKey key,
            @Nullable ShardBirth birth,
            Configuration committed) {

        public byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putInt(shard);
                out.putText(nodeId);
                out.putText(key.text());
                out.putText(birth == null ? "" : birth.text());
                out.putRaw(committed.encode());
            });
        }

        /** Decodes; an IllegalArgumentException says that it is malformed. */
        public static Make decode(ByteBuffer buffer) {
            return ByteReader.decode("message about replicas", buffer, in -> {
                int shard = in.getInt();
                String nodeId = in.getText();
                ReplicaKey key = ReplicaKey.parse(in.getText());
                String birth = in.getText();
                return new Make(
                        shard,
                        nodeId,
                        key,
                        birth.isEmpty() ? null : ShardBirth.parse(shard, birth),
                        Configuration.decode(in.getRest()));
            });
        }
    }

    /**
     * The answer to it.
     *
     * @param made whether there is a replica
     * @param text its key, or why there is none
     */
    public record Made(boolean made, String text) {

        public byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putBoolean(made);
                out.putText(text);
            });
        }

        public static Made decode(ByteBuffer buffer) {
            return ByteReader.decode("message about replicas", buffer, in -> new Made(in.getBoolean(), in.getText()));
        }
    }

    /**
     * A request to change a shard's replicas.
     *
     * @param add whether to add one; otherwise to remove one
     */
    public record Change(int shard, boolean add, String node) {

        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putInt(shard);
                out.putByte(add ? 1 : 2);
                out.putText(node);
            });
        }

        static Change decode(ByteBuffer buffer) {
            return ByteReader.decode("message about replicas", buffer, in -> {
                int shard = in.getInt();
                int what = in.getByte();
                if (what != 1 && what != 2) {
                    throw new IllegalArgumentException("change of kind " + what);
                }
                return new Change(shard, what == 1, in.getText());
            });
        }
    }

    private ReplicaProtocol() {}

    public static byte[] encode(Answer answer) {
        return ByteWriter.encode(
                out -> out.putByte(STATES.indexOf(answer.state())).putText(answer.text()));
    }

    public static Answer answer(ByteBuffer bytes) {
        return ByteReader.decode("an answer", bytes, in -> new Answer(in.getOneOf(STATES), in.getText()));
    }
}
