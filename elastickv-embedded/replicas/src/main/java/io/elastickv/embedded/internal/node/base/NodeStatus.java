package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.DirectoryReplacement;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The status that a node sends to all other nodes, periodically and whenever the status changes. The encoding is:
 *
 * <pre>
 * version u8 = 3 | address | nodeId | storageless u8 | zone | catalog revision i64
 *   | attributes u16, each name, value
 *   | successions u16, each node, since i64, nodeId
 *   | shards u16, each shard i32, term i64, leads u8, length u16 of the configuration | configuration
 *   | supported cluster version u16; {@link ClusterVersion#FIRST} if missing
 *   | wall clock i64, in ms since 1970; may be missing
 *   | 1 u8 if the node's memory is full, otherwise missing or 0
 *   | machine; missing or empty if unknown
 *   | {@link Pace}; may be missing
 *                                                                     (strings: u16 length, modified UTF-8)
 * </pre>
 *
 * @param address the address at which the node is reached
 * @param nodeId the identity of the node's data directory; empty if the node is storage-less
 * @param storageless whether the node stores no data
 * @param zone the node's failure domain; may be empty
 * @param catalogRevision the latest catalog revision that the node knows
 * @param attributes the attributes that the application attached to the node
 * @param replacements the known cases in which a member lost its data directory and replaced it with a new directory
 * @param shards the shards that the node leads, and the shards for which it has a replica but knows no leader
 * @param version the highest {@link ClusterVersion} that the node supports
 * @param clockMillis the node's wall clock in milliseconds since 1970, or {@link #NO_CLOCK} if the node does not report
 *     it
 * @param full whether the node has no memory left for more data
 * @param machine the machine that runs the node, or empty if the node's release does not report it
 * @param pace how quickly the node works, or null if the node does not measure that
 */
public record NodeStatus(
        String address,
        String nodeId,
        boolean storageless,
        String zone,
        long catalogRevision,
        Map<String, String> attributes,
        List<DirectoryReplacement> replacements,
        Map<Integer, Shard> shards,
        int version,
        long clockMillis,
        boolean full,
        String machine,
        @Nullable Pace pace) {

    /** The value of {@code clockMillis} for a node of cluster version 1, which does not report its clock. */
    public static final long NO_CLOCK = Long.MIN_VALUE;

    /**
     * The state of one shard as a node reports it.
     *
     * @param term the current term of the node's replica
     * @param leads whether the node leads the shard in that term
     * @param configuration the committed members, or null if they have not changed since the cluster was formed
     */
    public record Shard(long term, boolean leads, @Nullable Configuration configuration) {}

    private static final int VERSION = 3;
    private static final byte[] UNCHANGED = {};

    public Location location() {
        return new Location(zone, machine);
    }

    /** Returns whether this status differs from an earlier one in more than the clock and the measurements. */
    public boolean hasNewsSince(NodeStatus before) {
        return !Arrays.equals(essence(), before.essence());
    }

    private byte[] essence() {
        Pace verdict = pace == null ? null : new Pace(0, 0, 0, 0, 0, pace.slow());
        return new NodeStatus(
                        address,
                        nodeId,
                        storageless,
                        zone,
                        catalogRevision,
                        attributes,
                        replacements,
                        shards,
                        version,
                        0,
                        full,
                        machine,
                        verdict)
                .encode();
    }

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
            out.putShort(replacements.size());
            for (DirectoryReplacement replacement : replacements) {
                out.putText(replacement.node());
                out.putLong(replacement.since());
                out.putText(replacement.nodeId());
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
            if (full || !machine.isEmpty() || pace != null) {
                out.putBoolean(full);
            }
            if (!machine.isEmpty() || pace != null) {
                out.putText(machine);
            }
            if (pace != null) {
                out.put(pace);
            }
        });
    }

    /**
     * Decodes a status.
     *
     * @throws IllegalArgumentException if the bytes are malformed or have another format version
     */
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
            List<DirectoryReplacement> replacements =
                    in.getList(in.getShort(), () -> new DirectoryReplacement(in.getText(), in.getLong(), in.getText()));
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
                    List.copyOf(replacements),
                    shards,
                    understands,
                    clockMillis,
                    in.hasRemaining() && in.getBoolean(),
                    in.hasRemaining() ? in.getText() : "",
                    in.hasRemaining() ? Pace.read(in) : null);
        });
    }

    private static Shard decodeShard(ByteReader in) {
        long term = in.getLong();
        boolean leads = in.getBoolean();
        byte[] configuration = in.getRaw(in.getShort());
        return new Shard(term, leads, configuration.length == 0 ? null : Configuration.decode(configuration));
    }
}
