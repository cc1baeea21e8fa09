package io.elastickv.embedded.internal.lifecycle.disposable;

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
import java.util.regex.Pattern;

/**
 * Tries each operation on streams once, so that a missing permission shows at the start instead of at the first
 * restore. The polls already use the operations on records.
 */
final class AccessCheck {
    private static final String PREFIX = "check-";

    /** After this time, the stream of another check is taken for the leftover of a killed node. */
    private static final long LEFTOVER_MILLIS = 30_000;

    /** Matches {@code AccessDeniedException}, and the words with which file systems and servers deny access. */
    private static final Pattern DENIAL = Pattern.compile("(?i)denied|forbidden|not permitted");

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
            reason = explain(place, e);
        }
        warn.accept(
                "cannot " + verb + " streams in its meeting place, so saving, cleaning up or restoring the data will"
                        + " fail. Cause: " + reason);
        return false;
    }

    /** Describes a failure, and says what to grant if access was denied. A database's errors have their own advice. */
    static String explain(MeetingStore place, Throwable failure) {
        String text = failure.toString();
        if (place instanceof JdbcMeetingPlace
                || !DENIAL.matcher(text + failure.getCause()).find()) {
            return text;
        }
        return text + ". Access is denied, so grant the permissions to read, write, list and delete"
                + (place instanceof DirectoryMeetingPlace ? " all files in the " + place : "");
    }
}
