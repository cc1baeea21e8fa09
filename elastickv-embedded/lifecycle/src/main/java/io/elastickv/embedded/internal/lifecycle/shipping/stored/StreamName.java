package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the name of a segment or a snapshot.
 *
 * @param base the name of a snapshot's base, or an empty string for a segment
 */
record StreamName(String writer, long epoch, String base, long number) {
    private static final Pattern FORM =
            Pattern.compile("(" + LogHead.STREAM_PREFIX + "((\\d{1,18})-[0-9a-f]+)(-base\\d+)?)-(\\d{1,18})");

    /** Returns the parts, or null if the stream does not belong to the log. */
    static @Nullable StreamName parse(String name) {
        Matcher parts = FORM.matcher(name);
        return parts.matches()
                ? new StreamName(
                        parts.group(2),
                        Long.parseLong(parts.group(3)),
                        parts.group(4) == null ? "" : parts.group(1),
                        Long.parseLong(parts.group(5)))
                : null;
    }

    boolean isSegment() {
        return base.isEmpty();
    }

    /** Returns whether restoring the point reads this stream. */
    boolean isPartOf(RestorePoint point) {
        return isSegment()
                ? point.base().firstSegment() <= number && number < point.endSegment()
                : base.equals(point.base().name());
    }
}
