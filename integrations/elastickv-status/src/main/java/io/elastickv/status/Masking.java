package io.elastickv.status;

import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Shortens the parts of keys and names that may be session IDs or access tokens. Whoever knows a session ID can take
 * over the session, so the status page shows only the beginning of such a part.
 */
final class Masking {

    private static final int MAX_VISIBLE_CHARACTERS = 8;

    /** Matches a UUID, or a sequence of at least 16 letters and digits. */
    private static final Pattern TOKEN =
            Pattern.compile("\\p{Alnum}{8,}+(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}|\\p{Alnum}{16,}");

    private Masking() {}

    /** Shortens the UUIDs and the long random-looking words in the name of a map or a lock. */
    static String name(String name) {
        return TOKEN.matcher(name).replaceAll(Masking::shortenToken);
    }

    /**
     * Shortens a key like a name, and also shortens the key's hash tag. The session repository stores every session ID
     * as a hash tag, so this method also hides IDs that a custom generator has created in any other format.
     */
    static String key(String key) {
        int open = key.indexOf('{');
        int close = key.lastIndexOf('}');
        if (open < 0 || close < open) {
            return name(key);
        }
        String tag = key.substring(open + 1, close);
        return name(key.substring(0, open + 1))
                + (tag.length() > MAX_VISIBLE_CHARACTERS ? shorten(tag) : tag)
                + name(key.substring(close));
    }

    /** A long word without digits, such as {@code nightlyReportGenerator}, is an ordinary name. */
    private static String shortenToken(MatchResult match) {
        String token = match.group();
        return token.chars().allMatch(Character::isLetter) ? token : shorten(token);
    }

    private static String shorten(String text) {
        return text.substring(0, Math.min(MAX_VISIBLE_CHARACTERS, text.length() / 4)) + "***";
    }
}
