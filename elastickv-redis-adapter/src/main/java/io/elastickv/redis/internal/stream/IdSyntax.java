package io.elastickv.redis.internal.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Parses the notations for stream IDs. A method that cannot return null throws {@link CommandException} instead. */
final class IdSyntax {

    private static final int MAX_BYTES = 127;

    private IdSyntax() {}

    /** Parses {@code millis-sequence} or {@code millis}. A missing sequence number is 0. */
    static StreamId exact(byte[] text) {
        return required(parse(text, 0));
    }

    /** Parses an ID like {@link #exact}, but returns null if the text is not an ID. */
    static @Nullable StreamId exactOrNull(byte[] text) {
        return parse(text, 0);
    }

    /** Parses an ID, or {@code -} for the smallest ID, or {@code +} for the greatest ID. */
    static StreamId bound(byte[] text, long missingSequence) {
        if (Ascii.equal(text, "-")) {
            return StreamId.MIN;
        }
        return Ascii.equal(text, "+") ? StreamId.MAX : required(parse(text, missingSequence));
    }

    /** Returns the first ID that an interval includes. A leading {@code (} excludes the given ID. */
    static StreamId start(byte[] text) {
        if (!isExclusive(text)) {
            return bound(text, 0);
        }
        StreamId excluded = exact(Arrays.copyOfRange(text, 1, text.length));
        if (excluded.equals(StreamId.MAX)) {
            throw new CommandException("ERR invalid start ID for the interval");
        }
        return excluded.next();
    }

    /** Returns the last ID that an interval includes. A leading {@code (} excludes the given ID. */
    static StreamId end(byte[] text) {
        if (!isExclusive(text)) {
            return bound(text, -1);
        }
        StreamId excluded = required(parse(Arrays.copyOfRange(text, 1, text.length), -1));
        if (excluded.equals(StreamId.MIN)) {
            throw new CommandException("ERR invalid end ID for the interval");
        }
        return excluded.previous();
    }

    /** Returns whether the text has the form {@code millis-*}, which asks for the next free sequence number. */
    static boolean hasOpenSequence(byte[] text) {
        return text.length > 2 && text[text.length - 2] == '-' && text[text.length - 1] == '*';
    }

    /** Parses the form {@code millis-*} and returns the first ID of that millisecond. */
    static StreamId withOpenSequence(byte[] text) {
        byte[] first = text.clone();
        first[first.length - 1] = '0';
        return exact(first);
    }

    private static boolean isExclusive(byte[] text) {
        return text.length > 1 && text[0] == '(';
    }

    private static @Nullable StreamId parse(byte[] bytes, long missingSequence) {
        if (bytes.length > MAX_BYTES) {
            return null;
        }
        String text = new String(bytes, ISO_8859_1);
        int dash = text.indexOf('-');
        try {
            return dash < 0
                    ? new StreamId(unsigned(text), missingSequence)
                    : new StreamId(unsigned(text.substring(0, dash)), unsigned(text.substring(dash + 1)));
        } catch (NumberFormatException notANumber) {
            return null;
        }
    }

    private static long unsigned(String text) {
        return Long.parseUnsignedLong(text.stripLeading());
    }

    private static StreamId required(@Nullable StreamId id) {
        if (id == null) {
            throw new CommandException("ERR Invalid stream ID specified as stream command argument");
        }
        return id;
    }
}
