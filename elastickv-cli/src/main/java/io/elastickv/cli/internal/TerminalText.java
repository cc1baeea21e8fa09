package io.elastickv.cli.internal;

import java.util.Locale;

/** Makes text from the cluster safe to print, so that a name cannot move the cursor, set colors or reorder a line. */
final class TerminalText {

    private TerminalText() {}

    /** Replaces control characters, line separators and the characters that change the direction of text by escapes. */
    static String escape(String text) {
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
