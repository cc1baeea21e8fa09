package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The message in which a node describes itself before and during cluster formation. It serves as both request and
 * response. Each text is encoded as a u16 length followed by modified UTF-8.
 *
 * <pre>
 * version u8 = 1 | name | nodeId | storageless u8 | address | shards i32 | replication i32
 *   | seed count u16, each an address | layout, empty if the cluster has not formed
 * </pre>
 *
 * @param name the node's name
 * @param nodeId the ID of the node's data directory, or empty if the node is storage-less
 * @param storageless whether the other nodes must leave this node out when they form a cluster. True if the node stores
 *     no data, and also true if the node is not yet willing to form a cluster
 * @param address the address at which the node can be reached
 * @param shards the number of shards with which the node would form the cluster
 * @param replicationFactor the number of replicas per shard with which the node would form the cluster
 * @param seeds the node's seeds, sorted
 * @param layout the cluster's layout, or null if the cluster has not formed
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

    /**
     * Returns a copy in which {@code storageless} is true, so that other nodes do not form a cluster with this node.
     */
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

    /**
     * Decodes a message.
     *
     * @throws IllegalArgumentException if the bytes are malformed or have another version
     */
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
