package io.elastickv.embedded.internal.placement.plan.model;

import io.elastickv.api.SlotRange;

/** Formats numbers and slot ranges for the reasons that operators read. */
public final class Descriptions {

    private Descriptions() {}

    /** Formats a multiple of a mean with up to two decimals. */
    public static String share(double value) {
        return Double.toString(Math.round(value * 100) / 100.0);
    }

    /** Formats a fraction as a percentage. */
    public static String percent(double part) {
        return Math.round(part * 100) + " %";
    }

    /** Formats a size in B, KiB or MiB. */
    public static String bytes(long bytes) {
        if (bytes < 10 << 10) {
            return bytes + " B";
        }
        if (bytes < 10 << 20) {
            return (bytes >> 10) + " KiB";
        }
        return (bytes >> 20) + " MiB";
    }

    /** Formats a number as the nearest integer. */
    public static String count(double value) {
        return Long.toString(Math.round(value));
    }

    /** Formats a slot range, for example as "slot 7" or "slots 7-9". */
    public static String slots(SlotRange range) {
        return (range.size() == 1 ? "slot " : "slots ") + range(range);
    }

    static String range(SlotRange range) {
        return range.first() + (range.size() == 1 ? "" : "-" + range.last());
    }
}
