package io.elastickv.redis.internal.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.redis.internal.command.syntax.CommandException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses floating-point arguments. Redis accepts the syntax of the C function {@code strtod}, except for NaN. */
final class Scores {

    private static final Pattern DECIMAL = Pattern.compile("[+-]?(\\d++\\.?+\\d*+|\\.\\d++)(?:[eE][+-]?\\d++)?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("[+-]?0[xX](\\p{XDigit}++\\.?+\\p{XDigit}*+|\\.\\p{XDigit}++)([pP][+-]?\\d++)?");
    private static final Pattern INFINITE = Pattern.compile("[+-]?inf(?:inity)?", Pattern.CASE_INSENSITIVE);
    private static final Pattern LEADING_SPACE = Pattern.compile("^\\s++(?=.)", Pattern.DOTALL);

    private Scores() {}

    /** Parses a score. */
    static double parse(byte[] argument) {
        return parse(argument, "ERR value is not a valid float");
    }

    /**
     * Parses a number. A number that is too large or too close to zero for a {@code double} is invalid.
     *
     * @throws CommandException with the line {@code error} if the argument is invalid
     */
    static double parse(byte[] argument, String error) {
        return checked(convert(new String(argument, ISO_8859_1), true), error);
    }

    /**
     * Parses one end of a score range, starting at {@code offset}. Redis is more lenient here than for scores: the text
     * ends at a zero byte, an empty text means 0, leading white space is skipped, and any magnitude is accepted.
     */
    static double parseBound(byte[] argument, int offset) {
        int end = offset;
        while (end < argument.length && argument[end] != 0) {
            end++;
        }
        if (end == offset) {
            return 0;
        }
        String text = new String(argument, offset, end - offset, ISO_8859_1);
        return checked(convert(LEADING_SPACE.matcher(text).replaceFirst(""), false), "ERR min or max is not a float");
    }

    private static double checked(double value, String error) {
        if (Double.isNaN(value)) {
            throw new CommandException(error);
        }
        return value;
    }

    /** Returns the value of the text, or NaN if the text is invalid. */
    private static double convert(String text, boolean checkRange) {
        Matcher number = DECIMAL.matcher(text);
        double value;
        if (number.matches()) {
            value = Double.parseDouble(text);
        } else if (number.usePattern(HEXADECIMAL).matches()) {
            value = Double.parseDouble(number.group(2) == null ? text + "p0" : text);
        } else if (INFINITE.matcher(text).matches()) {
            return text.charAt(0) == '-' ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        } else {
            return Double.NaN;
        }
        boolean underflow = value == 0 && number.group(1).chars().anyMatch(digit -> digit != '0' && digit != '.');
        return checkRange && (underflow || Double.isInfinite(value)) ? Double.NaN : value;
    }
}
