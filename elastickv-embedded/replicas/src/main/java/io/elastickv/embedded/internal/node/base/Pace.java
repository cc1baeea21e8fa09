package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * How quickly a node works, as announced in its status (ADR 0098). A duration is negative if it is unknown.
 *
 * @param stallNanos the mean time that work waits for the slowest event loop
 * @param roundTripNanos the time in which a majority of the data nodes answers
 * @param syncNanos the mean duration of a log write
 * @param usePercent the node's {@link Utilization}
 * @param load the cost of the node's shards, in processor nanoseconds per second
 * @param slow whether the node avoids leaderships and read leases
 */
public record Pace(long stallNanos, long roundTripNanos, long syncNanos, int usePercent, long load, boolean slow)
        implements Writable {
    public static final long UNKNOWN = -1;

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(stallNanos).putLong(roundTripNanos).putLong(syncNanos);
        out.putShort(usePercent).putLong(load).putBoolean(slow);
    }

    static Pace read(ByteReader in) {
        return new Pace(in.getLong(), in.getLong(), in.getLong(), in.getShort(), in.getLong(), in.getBoolean());
    }
}
