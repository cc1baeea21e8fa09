package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.ReadConsistency;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetEncoder;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.TypeConversionException;

/** Parses the arguments of the client and the demo, and formats keys for output. */
public final class ClientArguments {

    private static final Pattern DURATION = Pattern.compile("(\\d{1,9})(ms|s|m|h|d)");
    private static final String STALE = "stale=";
    private static final HexFormat BYTE_ESCAPES = HexFormat.of().withPrefix("\\x");

    private ClientArguments() {}

    /** Returns an argument unchanged, unless the JVM has damaged the argument because of the locale. */
    public static String text(String argument) {
        try {
            return TerminalText.requireIntact(argument);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(CommandLines.firstLine(e));
        }
    }

    /** Parses a duration such as {@code 500ms}, {@code 10s}, {@code 2m}, {@code 1h} or {@code 7d}. */
    public static Duration duration(String text) {
        Matcher matcher = DURATION.matcher(text);
        if (!matcher.matches()) {
            throw new TypeConversionException("'" + text + "' is not a duration such as 500ms, 10s, 2m, 1h or 7d");
        }
        long amount = Long.parseLong(matcher.group(1));
        return switch (matcher.group(2)) {
            case "ms" -> Duration.ofMillis(amount);
            case "s" -> Duration.ofSeconds(amount);
            case "m" -> Duration.ofMinutes(amount);
            case "h" -> Duration.ofHours(amount);
            default -> Duration.ofDays(amount);
        };
    }

    /** Parses {@code linearizable}, {@code local} or a staleness bound such as {@code stale=1s}. */
    public static ReadConsistency consistency(String text) {
        if (text.equals("linearizable")) {
            return ReadConsistency.linearizable();
        }
        if (text.equals("local")) {
            return ReadConsistency.local();
        }
        if (text.startsWith(STALE)) {
            return ReadConsistency.boundedStale(duration(text.substring(STALE.length())));
        }
        throw new TypeConversionException("'" + text + "' is not linearizable, local or stale=DURATION");
    }

    public static boolean startsWith(Bytes key, byte[] start) {
        int length = start.length;
        return key.length() >= length && Arrays.equals(key.toByteArray(), 0, length, start, 0, length);
    }

    /**
     * Formats a key as one line of text. A key that is valid UTF-8 is decoded, and bytes that would disturb a terminal
     * are escaped. {@link KeyFormat#unescape} restores the key.
     */
    public static String printable(Bytes key) {
        byte[] bytes = key.toByteArray();
        try {
            String decoded = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            CharsetEncoder terminal = TerminalText.charset().newEncoder();
            StringBuilder text = new StringBuilder();
            decoded.replace("\\", "\\\\").codePoints().forEach(point -> {
                String character = Character.toString(point);
                // The escape of a control character above 0x7f would look like a single byte, and the tool refuses
                // U+FFFD in arguments.
                boolean asBytes = point > 0x7f
                        && (Character.isISOControl(point) || point == 0xfffd || !terminal.canEncode(character));
                text.append(asBytes ? BYTE_ESCAPES.formatHex(character.getBytes(UTF_8)) : character);
            });
            return TerminalText.escape(text.toString());
        } catch (CharacterCodingException e) {
            StringBuilder text = new StringBuilder();
            for (byte each : bytes) {
                if (each == '\\') {
                    text.append("\\\\");
                } else if (each > ' ' && each < 0x7f) {
                    text.append((char) each);
                } else {
                    text.append(String.format(Locale.ROOT, "\\x%02x", each & 0xff));
                }
            }
            return text.toString();
        }
    }

    /** Formats a duration in the form that {@link #duration} parses, with the largest unit that is exact. */
    static String format(Duration duration) {
        long seconds = duration.toSeconds();
        if (duration.toMillisPart() != 0) {
            return duration.toMillis() + "ms";
        }
        if (seconds == 0 || seconds % 60 != 0) {
            return seconds + "s";
        }
        if (duration.toMinutesPart() != 0) {
            return duration.toMinutes() + "m";
        }
        return duration.toHoursPart() != 0 ? duration.toHours() + "h" : duration.toDays() + "d";
    }
}
