package io.elastickv.embedded.internal.placement.load;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A node's report of its memory. The report is a separate message, not a part of the {@link LoadReport}, for
 * compatibility with nodes of an earlier release. Those nodes would reject a load report with additional fields,
 * whereas they simply ignore an unknown message.
 *
 * <pre>
 * version u8 = 1 | off heap u8 | heap: free zigzag, limit | process: free zigzag, limit
 *   | count, each: shard, footprint | count, each: shard                    (numbers: varints)
 * footprint: entries, data bytes, index bytes
 * </pre>
 *
 * @param room the node's free memory, minus the memory that it has reserved for replicas
 * @param replicas the amount of data in each of the node's complete replicas, by shard
 * @param reserved the shards for which the node has reserved memory
 */
public record MemoryReport(MemoryRoom room, Map<Integer, DataSize> replicas, Set<Integer> reserved) {

    private static final int VERSION = 1;

    public MemoryReport {
        replicas = Map.copyOf(replicas);
        reserved = Set.copyOf(reserved);
    }

    public byte[] encode() {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION).putBoolean(room.offHeap());
            write(room.heap(), out);
            write(room.process(), out);
            out.putVarint(replicas.size());
            new TreeMap<>(replicas).forEach((shard, footprint) -> write(footprint, out.putVarint(shard)));
            out.putVarint(reserved.size());
            new TreeSet<>(reserved).forEach(out::putVarint);
        });
    }

    /**
     * Decodes a report and ignores any fields that a later version has appended.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    public static MemoryReport decode(ByteBuffer bytes) {
        return ByteReader.decodeNext("a memory report", bytes, in -> {
            MemoryRoom room = new MemoryRoom(in.expectVersion(VERSION).getBoolean(), readPool(in), readPool(in));
            Map<Integer, DataSize> replicas = new TreeMap<>();
            for (int count = in.getCount(4); count > 0; count--) {
                replicas.put(in.getVarint(Integer.MAX_VALUE), readFootprint(in));
            }
            return new MemoryReport(
                    room, replicas, Set.copyOf(in.getList(in.getCount(1), () -> in.getVarint(Integer.MAX_VALUE))));
        });
    }

    /** Writes a footprint as three varints. */
    public static void write(DataSize footprint, ByteWriter out) {
        out.putVarint(footprint.entries()).putVarint(footprint.dataBytes()).putVarint(footprint.indexBytes());
    }

    /** Reads a footprint that {@link #write(Footprint, ByteWriter)} wrote. */
    public static DataSize readFootprint(ByteReader in) {
        return new DataSize(in.getNonNegative(), in.getNonNegative(), in.getNonNegative());
    }

    private static void write(MemoryRoom.Pool pool, ByteWriter out) {
        out.putZigzag(pool.freeBytes()).putVarint(pool.limitBytes());
    }

    private static MemoryRoom.Pool readPool(ByteReader in) {
        return new MemoryRoom.Pool(in.getZigzag(), in.getNonNegative());
    }
}
