package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.util.Locale;

/** Keeps text intact on its way from and to the terminal, and makes text from the cluster safe to print. */
public final class TerminalText {

    private TerminalText() {}

    /** Returns the encoding of the locale, or UTF-8 if the locale has only ASCII, as in most containers. */
    public static Charset charset() {
        String name = System.getProperty("native.encoding", "UTF-8");
        Charset charset = Charset.isSupported(name) ? Charset.forName(name) : UTF_8;
        return charset.equals(US_ASCII) ? UTF_8 : charset;
    }

    /**
     * Returns text that the JVM or the terminal has decoded. Both replace the bytes that they cannot decode by U+FFFD.
     *
     * @throws IllegalArgumentException if the text contains that character
     */
    public static String requireIntact(String text) {
        if (text.indexOf('\ufffd') >= 0) {
            throw new IllegalArgumentException("an argument contains bytes that are not text in the locale's encoding;"
                    + " set LC_ALL=C.UTF-8, and write the argument in UTF-8");
        }
        return text;
    }

    /**
     * Replaces control characters, line separators and the characters that change the direction of text by escapes, so
     * that a name cannot move the cursor, set colors or reorder a line.
     */
    public static String escape(String text) {
        StringBuilder escaped = new StringBuilder(text.length());
        text.codePoints().forEach(point -> {
            if (Character.isISOControl(point)) {
                escaped.append(String.format(Locale.ROOT, "\\x%02x", point));
            } else if ((point >= 0x2028 && point <= 0x202e) || (point >= 0x2066 && point <= 0x2069)) {
                escaped.append(String.format(Locale.ROOT, "\\u%04x", point));
            } else {
                escaped.appendCodePoint(point);
            }
        });
        return escaped.toString();
    }
}
