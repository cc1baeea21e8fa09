package io.elastickv.status.internal;

import java.util.Locale;

/**
 * Writes JSON that consists of ASCII characters only and is safe to embed in an HTML script element. The status page
 * uses no JSON library, because such a library could conflict with the version that the application uses. Not
 * thread-safe.
 */
public final class Json {

    private final StringBuilder text = new StringBuilder();
    private final StringBuilder closingBrackets = new StringBuilder();
    private boolean needsComma;

    /** Starts an object. */
    public Json object() {
        return open('{', '}');
    }

    /** Starts an array. */
    public Json array() {
        return open('[', ']');
    }

    /** Ends the innermost object or array. */
    public Json end() {
        int last = closingBrackets.length() - 1;
        text.append(closingBrackets.charAt(last));
        closingBrackets.setLength(last);
        needsComma = true;
        return this;
    }

    /** Writes the name of an object's member. The member's value must be written next. */
    public Json name(String name) {
        text(name);
        text.append(':');
        needsComma = false;
        return this;
    }

    /** Writes an integer. */
    public Json number(long value) {
        startValue().append(value);
        return this;
    }

    /** Writes a number with three decimal places, or {@code null} if the value is not finite. */
    public Json decimal(double value) {
        startValue().append(Double.isFinite(value) ? String.format(Locale.ROOT, "%.3f", value) : "null");
        return this;
    }

    /** Writes a boolean. */
    public Json bool(boolean value) {
        startValue().append(value);
        return this;
    }

    /** Writes a string. */
    public Json text(String value) {
        startValue().append('"');
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c < ' ' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' || c >= 0x7f) {
                String digits = Integer.toHexString(c);
                text.append("\\u").append("0000", digits.length(), 4).append(digits);
            } else {
                text.append(c);
            }
        }
        text.append('"');
        return this;
    }

    private Json open(char opening, char closing) {
        startValue().append(opening);
        closingBrackets.append(closing);
        needsComma = false;
        return this;
    }

    private StringBuilder startValue() {
        if (needsComma) {
            text.append(',');
        }
        needsComma = true;
        return text;
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
