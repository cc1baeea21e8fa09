package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.TextBuffer;
import java.util.Locale;

/** Implements {@code string.format}. */
final class Formatter {

    private static final String FLAGS = "-+ #0";

    private final Arguments in;
    private final String format;
    private final TextBuffer out;
    private int at;
    private int argument = 1;

    // The remaining fields describe the current conversion. The precision is -1 if the conversion has none.
    private String flags = "";
    private int width;
    private int precision;

    Formatter(Arguments in) {
        this.in = in;
        this.format = in.text(1);
        this.out = new TextBuffer(in.meter());
    }

    String format() {
        while (at < format.length()) {
            char c = format.charAt(at++);
            if (c != '%') {
                out.append(c);
            } else if (accept('%')) {
                out.append('%');
            } else {
                in.check(++argument <= in.count(), argument, "no value");
                readModifiers();
                convert(peek());
                at++;
            }
        }
        return out.finish();
    }

    private char peek() {
        return at < format.length() ? format.charAt(at) : 0;
    }

    private boolean accept(char expected) {
        boolean found = peek() == expected;
        at += found ? 1 : 0;
        return found;
    }

    private void readModifiers() {
        int start = at;
        while (FLAGS.indexOf(peek()) >= 0) {
            if (++at - start > FLAGS.length()) {
                throw in.error("invalid format (repeated flags)");
            }
        }
        flags = format.substring(start, at);
        width = readNumber();
        precision = accept('.') ? readNumber() : -1;
    }

    private int readNumber() {
        int number = 0;
        for (int digits = 1; Numbers.isDigit(peek()); digits++) {
            if (digits > 2) {
                throw in.error("invalid format (width or precision too long)");
            }
            number = number * 10 + format.charAt(at++) - '0';
        }
        return number;
    }

    private boolean has(char flag) {
        return flags.indexOf(flag) >= 0;
    }

    private void convert(char conversion) {
        switch (conversion) {
            case 'd', 'i' -> {
                long value = in.integer(argument);
                integer(sign(value < 0), Long.toUnsignedString(Math.abs(value)));
            }
            case 'u', 'o', 'x', 'X' -> unsigned(conversion);
            case 'e', 'E', 'f', 'g', 'G' -> real(conversion);
            case 'c' -> pad("", untilZero(String.valueOf((char) (in.integer(argument) & 0xff))), false);
            case 'q' -> quote(in.text(argument));
            case 's' -> string(in.text(argument));
            default -> throw in.error("invalid option '%" + untilZero(String.valueOf(conversion)) + "' to 'format'");
        }
    }

    private String sign(boolean negative) {
        if (negative) {
            return "-";
        }
        return has('+') ? "+" : has(' ') ? " " : "";
    }

    private void unsigned(char conversion) {
        long value = Numbers.toUnsignedLong(in.number(argument));
        int radix = conversion == 'u' ? 10 : conversion == 'o' ? 8 : 16;
        String digits = Long.toUnsignedString(value, radix);
        boolean marked = has('#') && value != 0;
        integer(
                marked && radix == 16 ? "0" + conversion : "",
                (marked && radix == 8 ? "0" : "") + (conversion == 'X' ? digits.toUpperCase(Locale.ROOT) : digits));
    }

    private void integer(String prefix, String digits) {
        String shown = precision == 0 && digits.equals("0") ? "" : digits;
        pad(prefix, "0".repeat(Math.max(0, precision - shown.length())) + shown, precision < 0);
    }

    private void real(char conversion) {
        double value = in.number(argument);
        char style = Character.toLowerCase(conversion);
        String digits = Numbers.magnitude(value, style, precision < 0 ? 6 : precision, has('#'));
        pad(
                sign(Numbers.isNegative(value)),
                style == conversion ? digits : digits.toUpperCase(Locale.ROOT),
                Double.isFinite(value));
    }

    /** Lua 5.1 copies a long string unchanged, but passes a short string to C, where a zero byte ends the string. */
    private void string(String text) {
        if (precision < 0 && text.length() >= 100) {
            out.append(text);
        } else {
            pad("", untilZero(precision < 0 || precision > text.length() ? text : text.substring(0, precision)), false);
        }
    }

    private static String untilZero(String text) {
        int zero = text.indexOf(0);
        return zero < 0 ? text : text.substring(0, zero);
    }

    private void pad(String prefix, String body, boolean mayUseZeros) {
        int missing = Math.max(0, width - prefix.length() - body.length());
        if (has('-')) {
            out.append(prefix).append(body).append(" ".repeat(missing));
        } else if (has('0') && mayUseZeros) {
            out.append(prefix).append("0".repeat(missing)).append(body);
        } else {
            out.append(" ".repeat(missing)).append(prefix).append(body);
        }
    }

    private void quote(String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"', '\\', '\n' -> out.append('\\').append(c);
                case '\r' -> out.append("\\r");
                case 0 -> out.append("\\000");
                default -> out.append(c);
            }
        }
        out.append('"');
    }
}
