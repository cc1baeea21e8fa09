package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Numbers;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Matches a Lua pattern by backtracking. Backtracking can take exponential time, so every step is reported to the
 * meter, and the depth of the recursion is limited.
 */
final class PatternMatcher {

    private static final int MAX_CAPTURES = 32;
    private static final int MAX_DEPTH = 400;
    private static final int NO_MATCH = -1;

    /** The values of {@link #captureEnds} for a capture that is not closed yet, and for a position capture. */
    private static final int OPEN = -1;

    private static final int POSITION = -2;

    private final Arguments call;
    private final Meter meter;
    private final String text;
    private final String pattern;
    private final int patternEnd;
    private final boolean anchored;
    private final int[] captureStarts = new int[MAX_CAPTURES];
    private final int[] captureEnds = new int[MAX_CAPTURES];
    private int captureCount;
    private long capturedBytes;
    private int start;
    private int end;

    /** Creates a matcher. A leading {@code ^} is an anchor only if {@code mayAnchor} is set. */
    PatternMatcher(Arguments call, String text, String pattern, boolean mayAnchor) {
        this.call = call;
        this.meter = call.meter();
        this.text = text;
        this.pattern = pattern;
        // In Lua 5.1 a pattern ends at its first zero byte.
        int zero = pattern.indexOf(0);
        this.patternEnd = zero < 0 ? pattern.length() : zero;
        this.anchored = mayAnchor && pattern.startsWith("^");
    }

    /** Returns whether the pattern has no special characters. */
    static boolean isPlain(String pattern) {
        for (int i = 0; i < pattern.length() && pattern.charAt(i) != 0; i++) {
            if ("^$*+?.([%-".indexOf(pattern.charAt(i)) >= 0) {
                return false;
            }
        }
        return true;
    }

    /** Looks for the first match that starts at index {@code from} or, unless the pattern is anchored, later. */
    boolean find(int from) {
        for (start = from; start <= text.length(); start++) {
            captureCount = 0;
            end = match(start, anchored ? 1 : 0, 0);
            if (end != NO_MATCH || anchored) {
                return end != NO_MATCH;
            }
        }
        return false;
    }

    boolean isAnchored() {
        return anchored;
    }

    int start() {
        return start;
    }

    int end() {
        return end;
    }

    /** Returns the index at which the search for the next match starts. */
    int resumePosition() {
        return end == start ? end + 1 : end;
    }

    String whole() {
        return slice(start, end);
    }

    /** Returns a capture by its index, from 0. A pattern without captures has the whole match as capture 0. */
    Object capture(int index) {
        if (index == 0 && captureCount == 0) {
            return whole();
        } else if (index >= captureCount) {
            throw call.error("invalid capture index");
        } else if (captureEnds[index] == OPEN) {
            throw call.error("unfinished capture");
        } else if (captureEnds[index] == POSITION) {
            return captureStarts[index] + 1.0;
        }
        return slice(captureStarts[index], captureEnds[index]);
    }

    Object[] captures(boolean wholeIfNone) {
        Object[] captures = new Object[wholeIfNone ? Math.max(1, captureCount) : captureCount];
        Arrays.setAll(captures, this::capture);
        return captures;
    }

    /** Tells the meter that the caller no longer holds the strings that this matcher has returned. */
    void discardCaptures() {
        meter.free(capturedBytes);
        capturedBytes = 0;
    }

    private String slice(int from, int to) {
        meter.allocateString(to - from);
        capturedBytes += Meter.STRING_BYTES + to - from;
        return text.substring(from, to);
    }

    private int symbol(int index) {
        return index < patternEnd ? pattern.charAt(index) : -1;
    }

    /**
     * Matches the pattern from index {@code firstItem} at text index {@code from}, and returns the end of the match.
     */
    private int match(int from, int firstItem, int depth) {
        if (depth > MAX_DEPTH) {
            throw call.error("pattern too complex");
        }
        int at = from;
        int item = firstItem;
        meter.step();
        while (item < patternEnd && at != NO_MATCH) {
            meter.step();
            int symbol = symbol(item);
            int escaped = symbol == '%' ? symbol(item + 1) : -1;
            if (symbol == '(') {
                return openCapture(at, item, depth);
            } else if (symbol == ')') {
                return closeCapture(at, item, depth);
            } else if (symbol == '$' && item + 1 == patternEnd) {
                return at == text.length() ? at : NO_MATCH;
            } else if (escaped == 'b') {
                at = skipBalanced(at, symbol(item + 2), symbol(item + 3));
                item += 4;
            } else if (escaped == 'f') {
                at = isFrontier(at, item + 2) ? at : NO_MATCH;
                item = classEnd(item + 2);
            } else if (Numbers.isDigit(escaped)) {
                at = skipCopyOfCapture(at, escaped - '1');
                item += 2;
            } else {
                int classEnd = classEnd(item);
                if ("?*+-".indexOf(symbol(classEnd)) >= 0) {
                    return repeat(at, item, classEnd, depth);
                }
                at = accepts(at, item, classEnd) ? at + 1 : NO_MATCH;
                item = classEnd;
            }
        }
        return at;
    }

    /** Matches a character class that has a quantifier, and the rest of the pattern. */
    private int repeat(int from, int item, int classEnd, int depth) {
        int quantifier = symbol(classEnd);
        int at = from;
        if (quantifier == '-') {
            int result = match(at, classEnd + 1, depth + 1);
            while (result == NO_MATCH && accepts(at, item, classEnd)) {
                result = match(++at, classEnd + 1, depth + 1);
            }
            return result;
        }
        while ((quantifier != '?' || at == from) && accepts(at, item, classEnd)) {
            at++;
        }
        int result = NO_MATCH;
        for (int least = quantifier == '+' ? from + 1 : from; at >= least && result == NO_MATCH; at--) {
            result = match(at, classEnd + 1, depth + 1);
        }
        return result;
    }

    private int openCapture(int at, int item, int depth) {
        if (captureCount == MAX_CAPTURES) {
            throw call.error("too many captures");
        }
        boolean position = symbol(item + 1) == ')';
        captureStarts[captureCount] = at;
        captureEnds[captureCount++] = position ? POSITION : OPEN;
        int result = match(at, item + (position ? 2 : 1), depth + 1);
        if (result == NO_MATCH) {
            captureCount--;
        }
        return result;
    }

    private int closeCapture(int at, int item, int depth) {
        int index = captureCount - 1;
        while (index >= 0 && captureEnds[index] != OPEN) {
            index--;
        }
        if (index < 0) {
            throw call.error("invalid pattern capture");
        }
        captureEnds[index] = at;
        int result = match(at, item + 1, depth + 1);
        if (result == NO_MATCH) {
            captureEnds[index] = OPEN;
        }
        return result;
    }

    private int skipBalanced(int from, int opener, int closer) {
        if (closer < 0) {
            throw call.error("unbalanced pattern");
        } else if (from == text.length() || text.charAt(from) != opener) {
            return NO_MATCH;
        }
        int open = 1;
        int at = from + 1;
        while (open > 0 && at < text.length()) {
            meter.step();
            char c = text.charAt(at++);
            if (c == closer) {
                open--;
            } else if (c == opener) {
                open++;
            }
        }
        return open == 0 ? at : NO_MATCH;
    }

    private boolean isFrontier(int at, int set) {
        if (symbol(set) != '[') {
            throw call.error("missing '[' after '%f' in pattern");
        }
        int setEnd = classEnd(set);
        return !inSet(at == 0 ? 0 : text.charAt(at - 1), set, setEnd)
                && inSet(at == text.length() ? 0 : text.charAt(at), set, setEnd);
    }

    private int skipCopyOfCapture(int at, int index) {
        if (index < 0 || index >= captureCount || captureEnds[index] == OPEN) {
            throw call.error("invalid capture index");
        }
        int length = captureEnds[index] - captureStarts[index];
        meter.scan(Math.max(0, length));
        return length >= 0 && text.regionMatches(at, text, captureStarts[index], length) ? at + length : NO_MATCH;
    }

    /** Returns the pattern index after the character class that starts at {@code item}. */
    private int classEnd(int item) {
        if (symbol(item) == '%') {
            if (symbol(item + 1) < 0) {
                throw call.error("malformed pattern (ends with '%')");
            }
            return item + 2;
        } else if (symbol(item) != '[') {
            return item + 1;
        }
        int at = item + (symbol(item + 1) == '^' ? 2 : 1);
        do {
            if (at >= patternEnd) {
                throw call.error("malformed pattern (missing ']')");
            }
            at += symbol(at) == '%' ? 2 : 1;
        } while (symbol(at) != ']');
        meter.scan(at - item);
        return at + 1;
    }

    private boolean accepts(int at, int item, int classEnd) {
        meter.scan(classEnd - item);
        if (at >= text.length()) {
            return false;
        }
        char c = text.charAt(at);
        return switch (symbol(item)) {
            case '.' -> true;
            case '%' -> inNamedClass(c, symbol(item + 1));
            case '[' -> inSet(c, item, classEnd);
            default -> c == symbol(item);
        };
    }

    private boolean inSet(int c, int set, int setEnd) {
        boolean negated = symbol(set + 1) == '^';
        int bracket = setEnd - 1;
        int at = set + (negated ? 2 : 1);
        boolean found = false;
        while (at < bracket && !found) {
            if (symbol(at) == '%') {
                found = inNamedClass(c, symbol(at + 1));
                at += 2;
            } else if (symbol(at + 1) == '-' && at + 2 < bracket) {
                found = c >= symbol(at) && c <= symbol(at + 2);
                at += 3;
            } else {
                found = c == symbol(at++);
            }
        }
        return found != negated;
    }

    /**
     * Returns whether {@code c} matches a percent sign followed by {@code name}. An upper-case name negates a class.
     */
    private static boolean inNamedClass(int c, int name) {
        boolean negated = name >= 'A' && name <= 'Z';
        boolean letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
        return switch (negated ? name | 0x20 : name) {
            case 'a' -> letter != negated;
            case 'c' -> (c < ' ' || c == 127) != negated;
            case 'd' -> Numbers.isDigit(c) != negated;
            case 'l' -> (letter && c >= 'a') != negated;
            case 'p' -> (c > ' ' && c < 127 && !letter && !Numbers.isDigit(c)) != negated;
            case 's' -> Numbers.isSpace(c) != negated;
            case 'u' -> (letter && c < 'a') != negated;
            case 'w' -> (letter || Numbers.isDigit(c)) != negated;
            case 'x' -> HexFormat.isHexDigit(c) != negated;
            case 'z' -> (c == 0) != negated;
            default -> c == name;
        };
    }
}
