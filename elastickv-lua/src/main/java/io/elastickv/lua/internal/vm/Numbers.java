package io.elastickv.lua.internal.vm;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Pattern;

/** Converts between numbers and text with the same results as the C library that Redis uses. */
public final class Numbers {

    /** Longer text is never treated as a number, which bounds the time and the memory of a conversion. */
    private static final int MAX_NUMERAL = 4096;

    private static final Pattern DECIMAL = Pattern.compile("(\\d++\\.?+\\d*+|\\.\\d++)(e[+-]?\\d++)?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("0x(\\p{XDigit}++\\.?+\\p{XDigit}*+|\\.\\p{XDigit}++)(p[+-]?\\d++)?");

    private Numbers() {}

    /** Returns whether C's {@code isspace} accepts the character. */
    public static boolean isSpace(int c) {
        return c == ' ' || (c >= '\t' && c <= '\r');
    }

    /** Returns whether the character is an ASCII digit. */
    public static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }

    /** Parses a decimal or hexadecimal number with optional white space around it. Returns null for other text. */
    public static Double parse(String text) {
        int from = 0;
        int to = text.length();
        if (to > MAX_NUMERAL) {
            return null;
        }
        while (from < to && isSpace(text.charAt(from))) {
            from++;
        }
        while (from < to && isSpace(text.charAt(to - 1))) {
            to--;
        }
        boolean negative = from < to && text.charAt(from) == '-';
        if (negative || (from < to && text.charAt(from) == '+')) {
            from++;
        }
        Double magnitude = from == to ? null : parseUnsigned(text, from, to);
        return magnitude == null || !negative ? magnitude : Double.valueOf(-magnitude);
    }

    private static Double parseUnsigned(String text, int from, int to) {
        long integer = 0;
        int at = from;
        while (at < to && at - from < 18 && isDigit(text.charAt(at))) {
            integer = integer * 10 + (text.charAt(at++) - '0');
        }
        if (at == to) {
            return (double) integer;
        }
        String numeral = text.substring(from, to).toLowerCase(Locale.ROOT);
        if (DECIMAL.matcher(numeral).matches()) {
            return Double.valueOf(numeral);
        } else if (HEXADECIMAL.matcher(numeral).matches()) {
            return Double.valueOf(numeral.contains("p") ? numeral : numeral + "p0");
        } else if (numeral.equals("inf") || numeral.equals("infinity")) {
            return Double.POSITIVE_INFINITY;
        }
        return numeral.equals("nan") ? Double.valueOf(Double.NaN) : null;
    }

    /** Truncates a number. Like the processors that Redis usually runs on, returns the lowest long if out of range. */
    public static long toLong(double value) {
        return value < 0x1p63 ? (long) value : Long.MIN_VALUE;
    }

    /** Truncates a number to the bits of a signed or an unsigned 64-bit integer. */
    public static long toUnsignedLong(double value) {
        if (value >= 0x1p63) {
            return value < 0x1p64 ? (long) (value - 0x1p64) : 0;
        }
        return toLong(value);
    }

    /** Returns the value of an unsigned 64-bit integer. */
    public static double fromUnsignedLong(long bits) {
        return bits >= 0 ? (double) bits : (double) (bits >>> 1 | (bits & 1)) * 2;
    }

    /** Returns whether the sign bit is set, which is also possible for zero and for NaN. */
    public static boolean isNegative(double value) {
        return Double.doubleToRawLongBits(value) < 0;
    }

    /** Formats a number like {@code %.Ng}, where N is {@code digits}, between 1 and 17. */
    public static String general(double value, int digits) {
        long integer = (long) value;
        if ((double) integer == value && integer != 0) {
            String text = Long.toString(integer);
            if (text.length() <= digits) {
                return text;
            }
        }
        String magnitude = magnitude(value, 'g', digits, false);
        return isNegative(value) ? "-" + magnitude : magnitude;
    }

    /**
     * Formats the absolute value of a number like {@code printf}.
     *
     * @param style 'e', 'f' or 'g'
     * @param alternate whether the {@code #} flag is set, which keeps the decimal point and trailing zeros
     */
    public static String magnitude(double value, char style, int precision, boolean alternate) {
        if (!Double.isFinite(value)) {
            return Double.isNaN(value) ? "nan" : "inf";
        }
        BigDecimal exact = new BigDecimal(Math.abs(value));
        if (style == 'f') {
            return fixed(exact, precision, alternate);
        }
        int digits = style == 'e' ? precision + 1 : Math.max(1, precision);
        BigDecimal rounded = exact.round(new MathContext(digits, RoundingMode.HALF_EVEN));
        int exponent = value == 0 ? 0 : rounded.precision() - rounded.scale() - 1;
        boolean plain = style == 'g' && exponent >= -4 && exponent < digits;
        BigDecimal mantissa = plain ? rounded : rounded.scaleByPowerOfTen(-exponent);
        String text = style == 'g' && !alternate
                ? mantissa.stripTrailingZeros().toPlainString()
                : fixed(mantissa, digits - 1 - (plain ? exponent : 0), alternate);
        if (plain) {
            return text;
        }
        return text + (exponent < 0 ? "e-" : "e+") + (Math.abs(exponent) < 10 ? "0" : "") + Math.abs(exponent);
    }

    private static String fixed(BigDecimal value, int decimals, boolean keepPoint) {
        String text = value.setScale(decimals, RoundingMode.HALF_EVEN).toPlainString();
        return keepPoint && decimals == 0 ? text + "." : text;
    }
}
