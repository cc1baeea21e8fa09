package io.elastickv.lua.internal.library;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Builtin;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.TextBuffer;
import io.elastickv.lua.internal.vm.Values;
import java.util.Arrays;

/** Implements the {@code string} library. Letters are those of ASCII. */
final class StringLibrary {

    static final Table TABLE = new Libraries()
            .function("len", in -> (double) in.text(1).length())
            .function("sub", StringLibrary::substring)
            .function("byte", StringLibrary::codes)
            .function("char", StringLibrary::fromCodes)
            .function("rep", StringLibrary::repeat)
            .function("reverse", StringLibrary::reverse)
            .function("lower", in -> changeCase(in, 'A', 'a'))
            .function("upper", in -> changeCase(in, 'a', 'A'))
            .function("format", in -> new Formatter(in).format())
            .function("find", in -> search(in, true))
            .function("match", in -> search(in, false))
            .function("gmatch", StringLibrary::iterate)
            .function("gfind", StringLibrary::iterate)
            .function("gsub", StringLibrary::substitute)
            .function("dump", in -> {
                throw in.error("string.dump is not supported: pass source text to loadstring instead");
            })
            .build();

    private StringLibrary() {}

    /** Converts a position that may count from the end of the text to a position that counts from the start. */
    private static long absolute(long position, String text) {
        return position < 0 ? Math.max(0, text.length() + position + 1) : position;
    }

    private static Object substring(Arguments in) {
        String text = in.text(1);
        long first = Math.max(1, absolute(in.integer(2), text));
        long last = Math.min(text.length(), absolute(in.integer(3, -1), text));
        if (first > last) {
            return "";
        }
        in.meter().allocateString(last - first + 1);
        return text.substring((int) first - 1, (int) last);
    }

    private static Object codes(Arguments in) {
        String text = in.text(1);
        long start = absolute(in.integer(2, 1), text);
        long first = Math.max(1, start);
        long count = Math.min(text.length(), absolute(in.integer(3, start), text)) - first + 1;
        if (count + in.count() > Values.MAX_RESULTS) {
            throw in.error("stack overflow (string slice too long)");
        }
        Object[] codes = new Object[(int) Math.max(0, count)];
        in.meter().allocate((long) Meter.NUMBER_BYTES * codes.length);
        Arrays.setAll(codes, i -> (double) text.charAt((int) first - 1 + i));
        return codes;
    }

    private static Object fromCodes(Arguments in) {
        TextBuffer result = new TextBuffer(in.meter());
        for (int i = 1; i <= in.count(); i++) {
            long code = in.integer(i);
            in.check(code >= 0 && code <= 255, i, "invalid value");
            result.append((int) code);
        }
        return result.finish();
    }

    private static Object repeat(Arguments in) {
        String text = in.text(1);
        int count = (int) Math.max(0, in.number(2));
        in.meter().allocateString((long) count * text.length());
        return text.repeat(count);
    }

    private static Object reverse(Arguments in) {
        String text = in.text(1);
        in.meter().allocateString(2L * text.length());
        return new StringBuilder(text).reverse().toString();
    }

    private static Object changeCase(Arguments in, char fromA, char toA) {
        String text = in.text(1);
        in.meter().allocateString(2L * text.length());
        byte[] bytes = text.getBytes(ISO_8859_1);
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] >= fromA && bytes[i] < fromA + 26) {
                bytes[i] = (byte) (bytes[i] - fromA + toA);
            }
        }
        return new String(bytes, ISO_8859_1);
    }

    private static Object search(Arguments in, boolean withPositions) {
        String text = in.text(1);
        String pattern = in.text(2);
        int from = (int) Math.max(0, Math.min(text.length(), absolute(in.integer(3, 1), text) - 1));
        if (withPositions && (Values.isTrue(in.get(4)) || PatternMatcher.isPlain(pattern))) {
            // String.indexOf can take quadratic time and cannot be interrupted.
            for (int start = from; start <= text.length() - pattern.length(); start++) {
                in.meter().scan(pattern.length());
                if (text.startsWith(pattern, start)) {
                    return Values.of(start + 1.0, (double) (start + pattern.length()));
                }
            }
            return null;
        }
        PatternMatcher matcher = new PatternMatcher(in, text, pattern, true);
        if (!matcher.find(from)) {
            return null;
        }
        Object[] captures = matcher.captures(!withPositions);
        if (!withPositions) {
            return captures;
        }
        Object[] results = Arrays.copyOf(Values.of(matcher.start() + 1.0, (double) matcher.end()), captures.length + 2);
        System.arraycopy(captures, 0, results, 2, captures.length);
        return results;
    }

    private static Object iterate(Arguments in) {
        String text = in.text(1);
        String pattern = in.text(2);
        int[] from = {0};
        Builtin.Body nextMatch = call -> {
            PatternMatcher matcher = new PatternMatcher(call, text, pattern, false);
            if (!matcher.find(from[0])) {
                return Values.NONE;
            }
            from[0] = matcher.resumePosition();
            return matcher.captures(true);
        };
        return new Builtin(in.meter(), nextMatch, text, pattern);
    }

    private static Object substitute(Arguments in) {
        String text = in.text(1);
        PatternMatcher matcher = new PatternMatcher(in, text, in.text(2), true);
        String template = Values.toText(in.get(3));
        long most = in.integer(4, Long.MAX_VALUE);
        in.check(
                template != null || in.get(3) instanceof Table || Values.isFunction(in.get(3)),
                3,
                "string/function/table expected");
        TextBuffer result = new TextBuffer(in.meter());
        int copied = 0;
        long count = 0;
        for (int from = 0; count < most && matcher.find(from); from = matcher.resumePosition()) {
            result.append(text, copied, matcher.start());
            copied = matcher.end();
            if (template != null) {
                expand(template, matcher, result);
            } else {
                result.append(replacement(in, matcher));
            }
            matcher.discardCaptures();
            count++;
            if (matcher.isAnchored()) {
                break;
            }
        }
        return Values.of(result.append(text, copied, text.length()).finish(), (double) count);
    }

    private static void expand(String template, PatternMatcher matcher, TextBuffer result) {
        int at = 0;
        while (at < template.length()) {
            char c = template.charAt(at++);
            if (c != '%') {
                result.append(c);
                continue;
            }
            c = at < template.length() ? template.charAt(at++) : 0;
            if (Numbers.isDigit(c)) {
                result.append(c == '0' ? matcher.whole() : Values.toText(matcher.capture(c - '1')));
            } else {
                result.append(c);
            }
        }
    }

    private static String replacement(Arguments in, PatternMatcher matcher) {
        Object value = in.get(3) instanceof Table table
                ? in.machine().operators().index(table, matcher.capture(0), null)
                : in.machine().call(in.get(3), matcher.captures(true));
        String text = Values.isTrue(value) ? Values.toText(value) : matcher.whole();
        if (text == null) {
            throw in.error("invalid replacement value (a " + Values.typeName(value) + ")");
        }
        return text;
    }
}
