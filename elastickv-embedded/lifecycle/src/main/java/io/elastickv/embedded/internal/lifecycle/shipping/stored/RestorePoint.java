package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A state that can be restored from a base and the segments that follow it.
 *
 * @param endSegment the number after that of the last segment
 * @param millis the time of the state's cut
 */
public record RestorePoint(Base base, long endSegment, long millis) implements Writable {

    /**
     * A snapshot of every group.
     *
     * @param name the common start of the streams' names
     * @param streams the number of the stream that holds each group's snapshot
     * @param firstSegment the first segment that may have entries after the snapshots
     */
    public record Base(String name, SortedMap<Integer, Integer> streams, long firstSegment, long bytes) {
        /** Returns the name of a base's stream. */
        public static String streamName(String base, int number) {
            return base + "-" + number;
        }

        String streamOf(int group) {
            return streamName(name, Objects.requireNonNull(streams.get(group)));
        }
    }

    /** Returns the same state, restored from another base. */
    RestorePoint from(Base other) {
        return new RestorePoint(other, endSegment, millis);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putUtf8(base.name).putVarint(base.streams.size());
        base.streams.forEach((group, stream) -> out.putVarint(group).putVarint(stream));
        out.putVarint(base.firstSegment)
                .putVarint(base.bytes)
                .putVarint(endSegment)
                .putLong(millis);
    }

    static RestorePoint read(ByteReader in) {
        String name = in.getUtf8();
        SortedMap<Integer, Integer> streams = new TreeMap<>();
        for (int left = in.getCount(1); left > 0; left--) {
            streams.put(in.getVarint(Integer.MAX_VALUE), in.getVarint(Integer.MAX_VALUE));
        }
        return new RestorePoint(
                new Base(name, streams, in.getNonNegative(), in.getNonNegative()), in.getNonNegative(), in.getLong());
    }
}
