package io.elastickv.redis.internal.glob;

import java.util.ArrayList;
import java.util.List;

/**
 * An immutable glob pattern, as used by {@code KEYS}. The pattern supports {@code ? * [abc] [^a] [a-z] \x} and matches
 * byte by byte.
 *
 * <p>Matching takes time at most proportional to the pattern length times the text length. The bound holds because the
 * matcher backtracks only to the last star after a mismatch, as in the classic wildcard algorithm (R. Kirschner).
 */
public final class Glob {

    private static final int STAR = 0;
    private static final int ANY = 1;
    private static final int ONE = 2;
    private static final int CLASS = 3;

    private static final int STEPS_PER_CHECK = 4096;

    /** One element of the pattern. For a character class, {@code set} has one bit for each of the 256 byte values. */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Element(int kind, byte literal, long[] set) {
        boolean matches(byte b) {
            return switch (kind) {
                case ANY -> true;
                case ONE -> b == literal;
                default -> ((set[(b & 0xff) >> 6] >>> (b & 63)) & 1) != 0;
            };
        }
    }

    private static final long[] NO_SET = new long[0];

    // All patterns share these elements, so that a long pattern needs only one reference for each of its bytes.
    private static final Element STAR_ELEMENT = new Element(STAR, (byte) '*', NO_SET);
    private static final Element ANY_ELEMENT = new Element(ANY, (byte) '?', NO_SET);
    private static final Element[] EXACT_LITERALS = literals(false);
    private static final Element[] CASELESS_LITERALS = literals(true);

    private final Element[] elements;

    private Glob(Element[] elements) {
        this.elements = elements;
    }

    /** Parses a pattern. Every byte sequence is a valid pattern. */
    public static Glob of(byte[] pattern, boolean ignoreCase) {
        List<Element> elements = new ArrayList<>();
        int at = 0;
        while (at < pattern.length) {
            byte b = pattern[at];
            if (b == '*') {
                if (elements.isEmpty() || elements.get(elements.size() - 1).kind != STAR) {
                    elements.add(STAR_ELEMENT);
                }
                at++;
            } else if (b == '?') {
                elements.add(ANY_ELEMENT);
                at++;
            } else if (b == '[') {
                long[] set = new long[4];
                at = readClass(pattern, at + 1, set, ignoreCase);
                elements.add(new Element(CLASS, b, set));
            } else {
                if (b == '\\' && at + 1 < pattern.length) {
                    at++;
                }
                elements.add((ignoreCase ? CASELESS_LITERALS : EXACT_LITERALS)[pattern[at] & 0xff]);
                at++;
            }
        }
        return new Glob(elements.toArray(Element[]::new));
    }

    private static Element[] literals(boolean ignoreCase) {
        Element[] literals = new Element[256];
        for (int b = 0; b < literals.length; b++) {
            literals[b] = literal((byte) b, ignoreCase);
        }
        return literals;
    }

    private static Element literal(byte b, boolean ignoreCase) {
        if (ignoreCase && Character.isLetter(b & 0x7f) && b > 0) {
            long[] set = new long[4];
            include(set, b, true);
            return new Element(CLASS, b, set);
        }
        return new Element(ONE, b, NO_SET);
    }

    /**
     * Parses a character class such as {@code [a-z]}, and returns the position after the class. Two special cases
     * follow Redis. A class without a closing bracket extends to the end of the pattern. In {@code [a-]}, the character
     * {@code ]} is the upper end of the range and does not close the class.
     */
    private static int readClass(byte[] pattern, int from, long[] set, boolean ignoreCase) {
        int at = from;
        boolean not = at < pattern.length && pattern[at] == '^';
        if (not) {
            at++;
        }
        while (at < pattern.length) {
            if (pattern[at] == '\\' && at + 1 < pattern.length) {
                include(set, pattern[at + 1], ignoreCase);
                at += 2;
            } else if (pattern[at] == ']') {
                break;
            } else if (at + 2 < pattern.length && pattern[at + 1] == '-') {
                int first = bound(pattern[at], ignoreCase);
                int last = bound(pattern[at + 2], ignoreCase);
                for (int i = Math.min(first, last); i <= Math.max(first, last); i++) {
                    include(set, (byte) i, ignoreCase);
                }
                at += 3;
            } else {
                include(set, pattern[at], ignoreCase);
                at++;
            }
        }
        if (not) {
            for (int i = 0; i < set.length; i++) {
                set[i] = ~set[i];
            }
        }
        return at + 1;
    }

    private static int bound(byte b, boolean ignoreCase) {
        return ignoreCase && b >= 'A' && b <= 'Z' ? b + 32 : b & 0xff;
    }

    private static void include(long[] set, byte b, boolean ignoreCase) {
        set[(b & 0xff) >> 6] |= 1L << (b & 63);
        if (ignoreCase && ((b >= 'a' && b <= 'z') || (b >= 'A' && b <= 'Z'))) {
            int other = b ^ 0x20;
            set[other >> 6] |= 1L << (other & 63);
        }
    }

    /** Returns whether the pattern matches all of {@code text}. */
    public boolean matches(byte[] text) {
        return matches(text, () -> {});
    }

    /** Works like {@link #matches(byte[])}, but regularly calls {@code checkTime}, which may throw to end the work. */
    public boolean matches(byte[] text, Runnable checkTime) {
        int steps = 0;
        int at = 0;
        int element = 0;
        int star = -1;
        int starAt = 0;
        while (at < text.length) {
            if (++steps == STEPS_PER_CHECK) {
                steps = 0;
                checkTime.run();
            }
            if (element < elements.length && elements[element].kind == STAR) {
                star = element++;
                starAt = at;
            } else if (element < elements.length && elements[element].matches(text[at])) {
                element++;
                at++;
            } else if (star >= 0) {
                element = star + 1;
                at = ++starAt;
            } else {
                return false;
            }
        }
        while (element < elements.length && elements[element].kind == STAR) {
            element++;
        }
        return element == elements.length;
    }

    /** Returns whether the pattern matches every possible text. */
    public boolean matchesAll() {
        return elements.length == 1 && elements[0].kind == STAR;
    }
}
