package io.elastickv.cli.internal;

import io.elastickv.api.OperationInfo;
import io.elastickv.api.SlotRange;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats numbers and other values for human readers. */
public final class Figures {

    private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB"};

    private Figures() {}

    /** Formats a rate or a count, for example as 0, 0.4, 12, 1.2k or 3.4M. */
    public static String count(double value) {
        if (value < 0.05) {
            return "0";
        }
        if (value < 9.95) {
            return String.format(Locale.ROOT, "%.1f", value);
        }
        if (value < 999.5) {
            return String.format(Locale.ROOT, "%.0f", value);
        }
        if (value < 999_950) {
            return String.format(Locale.ROOT, "%.1fk", value / 1e3);
        }
        return String.format(Locale.ROOT, "%.1fM", value / 1e6);
    }

    /** Formats a size, for example as 0 B, 512 B or 1.5 MiB. */
    public static String bytes(long bytes) {
        if (bytes == Long.MAX_VALUE) {
            return "?";
        }
        double value = bytes;
        int unit = 0;
        while (value >= 999.5 && unit < UNITS.length - 1) {
            value /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 || value >= 99.5 ? "%.0f %s" : "%.1f %s", value, UNITS[unit]);
    }

    /** Formats a duration, for example as 12 ms, 1.3 s or 75 s. */
    public static String duration(Duration duration) {
        long millis = Math.max(0, duration.toMillis());
        if (millis < 1_000) {
            return millis + " ms";
        }
        return String.format(Locale.ROOT, millis < 10_000 ? "%.1f s" : "%.0f s", millis / 1e3);
    }

    /** Formats slot ranges, for example as 0-99,200. */
    public static String slots(List<SlotRange> ranges) {
        return ranges.stream()
                .map(range -> range.size() == 1 ? "" + range.first() : range.first() + "-" + range.last())
                .collect(Collectors.joining(","));
    }

    /** Formats an enum constant as lower-case words. For example, {@code NO_LEADER} becomes "no leader". */
    public static String word(Enum<?> value) {
        return word(value.name());
    }

    /** Returns a table of placement operations, newest first. */
    public static TextTable operations(List<OperationInfo> operations, Instant now) {
        TextTable table = new TextTable("OPERATION", "AGO", "TOOK", "STATE", "WHAT", "BY", "WHY");
        for (int i = operations.size() - 1; i >= 0; i--) {
            OperationInfo operation = operations.get(i);
            String state = word(operation.outcome());
            table.row(
                    operation.id(),
                    duration(Duration.between(operation.started(), now)),
                    duration(operation.duration(now)),
                    operation.note().isEmpty() ? state : state + " (" + operation.note() + ")",
                    operation.what(),
                    word(operation.by()),
                    operation.reason());
        }
        return table;
    }

    static String word(String rule) {
        return rule.toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
