package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import java.util.ArrayList;
import java.util.List;

/**
 * The members that a node is connected to. A node appends this record to its answer to the request
 * {@link RpcMethods#SURVIVING_REPLICAS}. A requesting node that runs an earlier release ignores the appended record.
 *
 * <pre>
 * settled u8 | count u16, each: name | count u16, each: name
 * </pre>
 *
 * @param settled whether the node has been running in the cluster long enough to have connected to every member that is
 *     up
 * @param withData the connected members that still use the data directory that the cluster has recorded for them
 * @param unidentified the members that are connected but have not said which data directory they have
 */
public record Reach(boolean settled, List<String> withData, List<String> unidentified) {

    public Reach {
        withData = List.copyOf(withData);
        unidentified = List.copyOf(unidentified);
    }

    /** Returns the current reach of this node. */
    public static Reach of(boolean settled, Peers peers, Identities identities) {
        List<String> withData = new ArrayList<>();
        List<String> unidentified = new ArrayList<>();
        for (String node : peers.others()) {
            String known = identities.nodeIdOf(node);
            String live = peers.liveDirectory(node);
            if (known != null && live == null) {
                unidentified.add(node);
            } else if (known != null && known.equals(live)) {
                withData.add(node);
            }
        }
        return new Reach(settled, withData, unidentified);
    }

    void write(ByteWriter out) {
        out.putBoolean(settled);
        out.putShort(withData.size()).putEach(withData, out::putText);
        out.putShort(unidentified.size()).putEach(unidentified, out::putText);
    }

    static Reach read(ByteReader in) {
        return new Reach(
                in.getBoolean(), in.getList(in.getShort(), in::getText), in.getList(in.getShort(), in::getText));
    }
}
