package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.api.SlotRange;

/** Figures in reasons. */
public final class Descriptions {

    private Descriptions() {}

    /** A share of a mean, with two decimals. */
    static String share(double value) {
        return Double.toString(Math.round(value * 100) / 100.0);
    }

    /** A part in percent. */
    static String percent(double part) {
        return Math.round(part * 100) + " %";
    }

    /** A size. */
    static String bytes(long bytes) {
        if (bytes < 10 << 10) {
            return bytes + " B";
        }
        if (bytes < 10 << 20) {
            return (bytes >> 10) + " KiB";
        }
        return (bytes >> 20) + " MiB";
    }

    /** A number, rounded. */
    static String count(double value) {
        return Long.toString(Math.round(value));
    }

    /** Such as "slot 7" or "slots 7-9". */
    public static String slots(SlotRange range) {
        return (range.size() == 1 ? "slot " : "slots ") + range(range);
    }

    static String range(SlotRange range) {
        return range.first() + (range.size() == 1 ? "" : "-" + range.last());
    }
}
