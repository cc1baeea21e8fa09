package io.elastickv.status;

import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Hides possible session IDs and access tokens in keys and names. Anyone who knows a session ID can take over the
 * session. The status page therefore shows only the first characters of any text that looks like an ID or a token.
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
     * Hides possible secrets in a key, like {@link #name}, and also shortens the key's hash tag. The session repository
     * stores every session ID as a hash tag. Shortening the tag therefore hides session IDs of any format, including
     * IDs from a custom generator.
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
