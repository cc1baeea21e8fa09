package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node tells of itself before and at the formation of the cluster, as question and as answer.
 *
 * <pre>
 * version u8 = 1 | name | nodeId | storageless u8 | address | shards i32 | replication i32
 *   | seeds u16, each an address | layout, empty if the cluster has not formed      (texts: u16 length, modified UTF-8)
 * </pre>
 *
 * @param name the node's name
 * @param nodeId the identity of its data directory, empty if it is storage-less
 * @param storageless whether it keeps no data, or is not to be counted on yet: nobody forms a cluster with it
 * @param address where it is reached
 * @param shards how many shards it would form the cluster with
 * @param replicationFactor how many replicas of each
 * @param seeds its seeds, ordered
 * @param layout the cluster's layout, if it has formed
 */
public record Hello(
        String name,
        String nodeId,
        boolean storageless,
        PeerAddress address,
        int shards,
        int replicationFactor,
        List<String> seeds,
        @Nullable ClusterLayout layout) {

    private static final int VERSION = 1;
    private static final int MAX_SEEDS = 1024;

    /** The same node, but not one to form a cluster with. */
    public Hello asGuest() {
        return new Hello(name, nodeId, true, address, shards, replicationFactor, seeds, layout);
    }

    public byte[] encode() {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION);
            out.putText(name);
            out.putText(nodeId);
            out.putBoolean(storageless);
            out.putText(address.toString());
            out.putInt(shards);
            out.putInt(replicationFactor);
            out.putShort(seeds.size()).putEach(seeds, out::putText);
            out.putText(layout == null ? "" : layout.toText());
        });
    }

    /** @throws IllegalArgumentException if the bytes are malformed or of another version */
    public static Hello decode(ByteBuffer buffer) {
        return ByteReader.decodeNext("hello", buffer, in -> {
            in.expectVersion(VERSION);
            String name = in.getText();
            String nodeId = in.getText();
            boolean storageless = in.getBoolean();
            PeerAddress address = PeerAddress.parse(in.getText());
            int shards = in.getInt();
            int replicationFactor = in.getInt();
            int count = in.getShort();
            if (count > MAX_SEEDS) {
                throw new IllegalArgumentException(count + " seeds are too many");
            }
            List<String> seeds = in.getList(count, in::getText);
            String layout = in.getText();
            return new Hello(
                    name,
                    nodeId,
                    storageless,
                    address,
                    shards,
                    replicationFactor,
                    List.copyOf(seeds),
                    layout.isEmpty() ? null : ClusterLayout.ofText(layout));
        });
    }
}
