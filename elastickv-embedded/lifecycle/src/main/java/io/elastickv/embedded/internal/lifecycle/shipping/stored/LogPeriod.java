package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * A part of the log in which every cut can be restored from the same base.
 *
 * @param first the state at which the base was published
 * @param closedMillis the time at which the next base or a gap ended the period
 * @param bytes the size of the base and the segments
 * @param continued whether the next period follows without a gap
 * @param changed whether the period may hold values that the next base lacks
 */
record LogPeriod(
        RestorePoint first, RestorePoint last, long closedMillis, long bytes, boolean continued, boolean changed)
        implements Writable {

    /** Returns the last time whose state is known. */
    long untilMillis() {
        return continued ? Math.max(closedMillis, last.millis()) : last.millis();
    }

    /** Returns a period that also covers the next period, and does not need that period's base. */
    LogPeriod joinedWith(LogPeriod next) {
        return new LogPeriod(
                first,
                next.last.from(first.base()),
                next.closedMillis,
                bytes + next.bytes - next.first.base().bytes(),
                next.continued,
                true);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.put(first).putVarint(last.endSegment()).putLong(last.millis());
        out.putLong(closedMillis).putVarint(bytes).putBoolean(continued).putBoolean(changed);
    }

    static LogPeriod read(ByteReader in) {
        RestorePoint first = RestorePoint.read(in);
        RestorePoint last = new RestorePoint(first.base(), in.getNonNegative(), in.getLong());
        return new LogPeriod(first, last, in.getLong(), in.getNonNegative(), in.getBoolean(), in.getBoolean());
    }
}
