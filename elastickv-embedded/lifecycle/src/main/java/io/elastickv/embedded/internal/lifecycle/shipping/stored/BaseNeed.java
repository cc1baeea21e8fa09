package io.elastickv.embedded.internal.lifecycle.shipping.stored;

/** The reason for replacing an intact base. */
public enum BaseNeed {
    NONE,

    /** A restore would need clearly more memory than the data does now. */
    SHRUNK,

    /** The log lacks a spare base, or holds outdated values that should expire. */
    OLD,

    /**
     * A restore would read more of the log than of the base, and clearly more than a new base. A log that only adds
     * keys is as good as a base.
     */
    OUTGROWN;

    static BaseNeed of(LogHead head, long nowMillis, long liveBytes, Retention retention, LogLimits limits) {
        RestorePoint.Base base = head.base;
        if (base == null) {
            return NONE;
        } else if (head.history.peakBytes > liveBytes * 3 / 2 + limits.logBytes() / 8) {
            return SHRUNK;
        } else if (head.history.isBaseOld(nowMillis, liveBytes, retention)) {
            return OLD;
        }
        long logBytes = head.loggedBytes - head.loggedBytesAtBase;
        long baseBytes = base.bytes() + (long) base.streams().size() * limits.streamBytes();
        return logBytes > Math.max(limits.logBytes(), baseBytes) && base.bytes() + logBytes > liveBytes * 3 / 2
                ? OUTGROWN
                : NONE;
    }
}
