package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.Succession;
import io.elastickv.embedded.internal.raft.core.Configuration;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a node tells all others every now and then, and at once when it changes.
 *
 * <pre>
 * version u8 = 3 | address | nodeId | storageless u8 | zone | catalog revision i64
 *   | attributes u16, each name, value
 *   | successions u16, each node, since i64, nodeId
 *   | shards u16, each shard i32, term i64, leads u8, length u16 of the configuration | configuration
 *   | what it understands u16, {@link ClusterVersion#FIRST} if that is missing
 *   | its clock i64, in ms since 1970; may be missing
 *   | 1 u8 if its memory is full, otherwise missing or 0
 *                                                                       (texts: u16 length, modified UTF-8)
 * </pre>
 *
 * @param address where it is reached
 * @param nodeId the identity of its data directory; empty if it is storage-less
 * @param storageless whether it keeps no data
 * @param zone what fails together with it; may be empty
 * @param catalogRevision the revision of the catalog that it knows
 * @param attributes what the application attached to it
 * @param successions the directories it knows of that followed a lost one
 * @param shards the shards of which it can tell something: those that it leads, and those that it has a replica of
 *     without knowing of a leader
 * @param version what it understands, as {@link ClusterVersion} counts it
 * @param clockMillis the time of day by its own clock, in milliseconds since 1970; {@link #NO_CLOCK} if it does not say
 * @param full whether it has no memory for more data
 */
public record NodeStatus(
        String address,
        String nodeId,
        boolean storageless,
        String zone,
        long catalogRevision,
        Map<String, String> attributes,
        List<Succession> successions,
        Map<Integer, Shard> shards,
        int version,
        long clockMillis,
        boolean full) {

    /** A node of the first version does not say what its clock says. */
    public static final long NO_CLOCK = Long.MIN_VALUE;

    /**
     * What a node tells of a shard.
     *
     * @param term the term it is in
     * @param leads whether it leads the shard in that term
     * @param configuration the members as committed; null if they are those that the cluster was formed with
     */
    public record Shard(long term, boolean leads, @Nullable Configuration configuration) {}

    private static final int VERSION = 3;
    private static final byte[] UNCHANGED = {};

    public byte[] encode() {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION);
            out.putText(address);
            out.putText(nodeId);
            out.putBoolean(storageless);
            out.putText(zone);
            out.putLong(catalogRevision);
            out.putShort(attributes.size());
            for (Map.Entry<String, String> attribute : attributes.entrySet()) {
                out.putText(attribute.getKey());
                out.putText(attribute.getValue());
            }
            out.putShort(successions.size());
            for (Succession succession : successions) {
                out.putText(succession.node());
                out.putLong(succession.since());
                out.putText(succession.nodeId());
            }
            out.putShort(shards.size());
            for (Map.Entry<Integer, Shard> entry : shards.entrySet()) {
                Shard shard = entry.getValue();
                Configuration members = shard.configuration();
                byte[] configuration = members == null ? UNCHANGED : members.encode();
                out.putInt(entry.getKey());
                out.putLong(shard.term());
                out.putBoolean(shard.leads());
                out.putShort(configuration.length);
                out.putRaw(configuration);
            }
            out.putShort(this.version);
            out.putLong(clockMillis);
            if (full) {
                out.putBoolean(true);
            }
        });
    }

    /** @throws IllegalArgumentException if the bytes are malformed or of another version */
    public static NodeStatus decode(ByteBuffer buffer) {
        return ByteReader.decodeNext("status", buffer, in -> {
            in.expectVersion(VERSION);
            String address = in.getText();
            String nodeId = in.getText();
            boolean storageless = in.getBoolean();
            String zone = in.getText();
            long catalogRevision = in.getLong();
            Map<String, String> attributes = new TreeMap<>();
            for (int count = in.getShort(); count > 0; count--) {
                attributes.put(in.getText(), in.getText());
            }
            List<Succession> successions =
                    in.getList(in.getShort(), () -> new Succession(in.getText(), in.getLong(), in.getText()));
            Map<Integer, Shard> shards = new TreeMap<>();
            for (int count = in.getShort(); count > 0; count--) {
                shards.put(in.getInt(), decodeShard(in));
            }
            int understands = in.hasRemaining() ? in.getShort() : ClusterVersion.FIRST;
            long clockMillis = in.hasRemaining() ? in.getLong() : NO_CLOCK;
            return new NodeStatus(
                    address,
                    nodeId,
                    storageless,
                    zone,
                    catalogRevision,
                    attributes,
                    List.copyOf(successions),
                    shards,
                    understands,
                    clockMillis,
                    in.hasRemaining() && in.getBoolean());
        });
    }

    private static Shard decodeShard(ByteReader in) {
        long term = in.getLong();
        boolean leads = in.getBoolean();
        byte[] configuration = in.getRaw(in.getShort());
        return new Shard(term, leads, configuration.length == 0 ? null : Configuration.decode(configuration));
    }
}
