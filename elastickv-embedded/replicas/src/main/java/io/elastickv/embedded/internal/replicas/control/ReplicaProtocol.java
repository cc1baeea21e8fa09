package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Defines the wire format of the requests that create, add and remove replicas. A text is encoded as a u16 length
 * followed by modified UTF-8.
 *
 * <pre>
 * make, to the node      shard i32 | nodeId of the node's data directory | replica key
 *                          | split origin, empty for a shard that has existed since the cluster formed
 *                          | committed configuration, in the remaining bytes
 *   response             made u8 | the key of the node's replica, or the reason why there is no replica
 * change, to the leader  shard i32 | kind u8 (1 add, 2 remove, 3 remove if enough voters remain,
 *                          4 add a learner, which needs cluster version 5) | node
 *                          | for kind 3, which needs cluster version 3: the number of voters that must remain u8
 *   response             state u8 | text
 * </pre>
 */
public final class ReplicaProtocol {

    /** The states that a response can report. A state is encoded as its index in this list. */
    private static final List<State> STATES = List.of(State.NO_LEADER, State.DONE, State.LATER, State.REFUSED);

    /**
     * A request to create a replica.
     *
     * @param origin the slots and members with which a split created the shard, or null if the shard has existed since
     *     the cluster formed
     */
    public record Make(
            int shard,
            String nodeId,
            ReplicaKey key,
            @Nullable SplitOrigin origin,
            Configuration committed) {

        public byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putInt(shard);
                out.putText(nodeId);
                out.putText(key.text());
                out.putText(origin == null ? "" : origin.text());
                out.putRaw(committed.encode());
            });
        }

        /** Decodes a request, or throws {@link IllegalArgumentException} if the bytes are malformed. */
        public static Make decode(ByteBuffer buffer) {
            return ByteReader.decode("message about replicas", buffer, in -> {
                int shard = in.getInt();
                String nodeId = in.getText();
                ReplicaKey key = ReplicaKey.parse(in.getText());
                String origin = in.getText();
                return new Make(
                        shard,
                        nodeId,
                        key,
                        origin.isEmpty() ? null : SplitOrigin.parse(shard, origin),
                        Configuration.decode(in.getRest()));
            });
        }
    }

    /**
     * The response to a {@link Make} request.
     *
     * @param made whether the node has a replica
     * @param text the replica's key, or the reason why there is no replica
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
     * A request to add or remove a replica of a shard.
     *
     * @param add true to add a replica on {@code node}, false to remove the replica there
     * @param leastVoters the leader refuses to remove a voter if fewer voters would remain. The value 0 sets no limit,
     *     and is the only value that nodes can decode before cluster version 3.
     * @param learner whether the added replica stays a learner
     */
    public record Change(int shard, boolean add, String node, int leastVoters, boolean learner) {

        /** Creates a request without a limit on the remaining voters. */
        public Change(int shard, boolean add, String node) {
            this(shard, add, node, 0, false);
        }

        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putInt(shard);
                boolean limited = !add && leastVoters > 0;
                out.putByte(learner ? 4 : add ? 1 : limited ? 3 : 2);
                out.putText(node);
                if (limited) {
                    out.putByte(leastVoters);
                }
            });
        }

        /** Decodes a request, or throws {@link IllegalArgumentException} if the bytes are malformed. */
        public static Change decode(ByteBuffer buffer) {
            return ByteReader.decode("message about replicas", buffer, in -> {
                int shard = in.getInt();
                int what = in.getByte();
                if (what < 1 || what > 4) {
                    throw new IllegalArgumentException("unknown kind of replica change: " + what);
                }
                String node = in.getText();
                int leastVoters = what == 3 ? in.getByte() : 0;
                if (what == 3 && leastVoters < 1) {
                    throw new IllegalArgumentException("invalid number of remaining voters: " + leastVoters);
                }
                return new Change(shard, what == 1 || what == 4, node, leastVoters, what == 4);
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
