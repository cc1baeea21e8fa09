package io.elastickv.embedded.internal.inventory;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The figures that a node reports about itself. docs/formats.md describes the encoding.
 *
 * @param memory the node's memory, or null if the node stores no data
 * @param subscribers the number of the node's subscribers by the ID of their watch
 * @param topics the number of the node's subscribers by the name of their topic
 * @param peers the names of the nodes that the node reaches
 */
record NodeReport(
        @Nullable MemoryInfo memory, Map<UUID, Integer> subscribers, Map<String, Integer> topics, List<String> peers) {
    private static final int VERSION = 1;

    byte[] encode() {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION).putBoolean(memory != null);
            if (memory != null) {
                out.putBoolean(memory.offHeap()).putVarint(memory.storedBytes()).putVarint(memory.usedBytes());
                out.putZigzag(memory.limitBytes().orElse(-1)).putBoolean(memory.full());
            }
            out.putVarint(subscribers.size());
            subscribers.forEach((watch, count) -> out.putLong(watch.getMostSignificantBits())
                    .putLong(watch.getLeastSignificantBits())
                    .putVarint(count));
            out.putVarint(peers.size()).putEach(peers, out::putUtf8);
            out.putVarint(topics.size());
            topics.forEach((topic, count) -> out.putText(topic).putVarint(count));
        });
    }

    /** Decodes the report of the named node. */
    static NodeReport decode(String node, ByteBuffer encoded) {
        return ByteReader.decode("node report", encoded, in -> {
            MemoryInfo memory = in.expectVersion(VERSION).getBoolean()
                    ? new MemoryInfo(
                            node,
                            in.getBoolean(),
                            in.getVarint(),
                            in.getVarint(),
                            limit(in.getZigzag()),
                            in.getBoolean())
                    : null;
            Map<UUID, Integer> subscribers = new HashMap<>();
            for (int left = in.getCount(2 * Long.BYTES + 1); left > 0; left--) {
                subscribers.put(new UUID(in.getLong(), in.getLong()), in.getVarint(Integer.MAX_VALUE));
            }
            List<String> peers = in.getList(in.getCount(Short.BYTES), in::getUtf8);
            Map<String, Integer> topics = new TreeMap<>();
            for (int left = in.getCount(2); left > 0; left--) {
                topics.put(in.getText(), in.getVarint(Integer.MAX_VALUE));
            }
            return new NodeReport(memory, subscribers, topics, peers);
        });
    }

    private static OptionalLong limit(long bytes) {
        return bytes < 0 ? OptionalLong.empty() : OptionalLong.of(bytes);
    }
}
