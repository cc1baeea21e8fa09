package io.elastickv.embedded.internal.node.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.meeting.JdbcMeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tries each operation on streams once, so that a missing permission shows at the start instead of at the first
 * restore. The polls already use the operations on records.
 */
final class AccessCheck {
    private static final String PREFIX = "check-";

    /** After this time, the stream of another check is taken for the leftover of a killed node. */
    private static final long LEFTOVER_MILLIS = 30_000;

    private interface Step {
        /** Returns whether the result is correct. */
        boolean run() throws IOException;
    }

    private final MeetingStore place;
    private final Environment environment;
    private final Consumer<String> warn;

    AccessCheck(MeetingStore place, Environment environment, Consumer<String> warn) {
        this.place = place;
        this.environment = environment;
        this.warn = warn;
    }

    /** Reports each operation that fails. Blocks. */
    void run() {
        String name = PREFIX + environment.randomHex(8);
        byte[] content = name.getBytes(StandardCharsets.US_ASCII);
        boolean written = attempt("write", () -> {
            place.writeStream(name, new ByteArrayInputStream(content), content.length);
            return true;
        });
        if (written) {
            attempt("read", () -> {
                try (InputStream in = place.readStream(name)) {
                    return Arrays.equals(in.readNBytes(content.length + 1), content);
                }
            });
        }
        List<String> checks = new ArrayList<>();
        attempt("list", () -> {
            place.streams().stream()
                    .filter(one -> one.matches(PREFIX + "[0-9a-f]+"))
                    .forEach(checks::add);
            return checks.remove(name) || !written;
        });
        if (delete(name) && !checks.isEmpty() && environment.pause(LEFTOVER_MILLIS)) {
            checks.forEach(this::delete);
        }
    }

    private boolean delete(String name) {
        return attempt("delete", () -> {
            place.deleteStream(name);
            return true;
        });
    }

    private boolean attempt(String verb, Step step) {
        String reason = "the result lacks what was just written";
        try {
            if (step.run()) {
                return true;
            }
        } catch (IOException | RuntimeException | Error e) { // The meeting place may be application code.
            reason = e.toString();
        }
        warn.accept(
                "cannot " + verb + " streams in its meeting place, so saving, cleaning up or restoring the data will"
                        + " fail. " + advice(place) + ". Cause: " + reason);
        return false;
    }

    /** Says what to grant. The errors of S3 name its permissions themselves. */
    static String advice(MeetingStore place) {
        String needed = "the permissions to read, write, list and delete";
        if (place instanceof JdbcMeetingPlace) {
            needed = "SELECT, INSERT, UPDATE and DELETE on elastickv_records and elastickv_streams";
        } else if (place instanceof DirectoryMeetingPlace) {
            needed += " all files in the " + place;
        }
        return "If access is denied, grant " + needed;
    }
}
