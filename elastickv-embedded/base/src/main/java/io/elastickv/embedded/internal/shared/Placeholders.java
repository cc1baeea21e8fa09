package io.elastickv.embedded.internal.shared;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Detects configuration placeholders, such as <code>${SECRET}</code>, that were not replaced by a value. If a variable
 * is undefined, Spring, Kubernetes and other tools keep the placeholder as literal text. That text could then become a
 * password or another secret, and would be easy to guess.
 *
 * <p>A random password can contain text such as <code>${x}</code> by chance. To avoid rejecting such a password, this
 * class reports a placeholder only if at least one of these conditions holds:
 *
 * <ul>
 *   <li>The name in the placeholder starts like an ordinary word, such as {@code secret}.
 *   <li>The rest of the password does not look random: it has only letters, digits, white space and a few common
 *       punctuation marks.
 * </ul>
 */
public final class Placeholders {
    private static final String NAME = "[A-Za-z_][\\w.-]*";

    /**
     * Matches the variable name in a placeholder such as {@code $DB_HOST}. The name must be in upper case, and must
     * either contain an underscore or end in SECRET or PASSWORD. The pattern is this strict because real passwords
     * often start with a dollar sign too.
     */
    private static final String VARIABLE = "([A-Z][A-Z0-9]*(_[A-Z0-9]+)+|[A-Z]*(SECRET|PASSWORD))";

    private static final Pattern PLACEHOLDER = Pattern.compile(String.join(
            "|",
            // Matches ${NAME}, ${NAME:default} and ${{ name }} (Spring, Maven, shells, CI systems) and #{name}
            // (Spring).
            "[$#]\\{\\s*@?" + NAME + "\\s*([:/@|?\\[(][^}]*)?}",
            // ${NAME without the closing brace.
            "^\\$\\{" + NAME + "$",
            // $(NAME): Kubernetes.
            "\\$\\(" + NAME + "\\)",
            // Matches a shell command that was never executed, such as $(openssl rand -base64 32).
            "^\\$\\([a-z]{2,} .*\\)$",
            // {{ .Values.name }}: Helm, Jinja and similar templates.
            "\\{\\{-?\\s*[.$]?" + NAME + "(\\s[^{}]*)?}}",
            // $NAME: shells. %NAME%: Windows. @name@: Maven resource filtering.
            "^\\$(env:)?" + VARIABLE + "$",
            "^%" + VARIABLE + "%$",
            "^@(" + VARIABLE + "|[a-z][A-Za-z]*([._-][A-Za-z]+)+)@$"));

    private static final Pattern WORD = Pattern.compile("\\W+([A-Z][A-Z_]{4}|[A-Za-z][a-z._-]{4})");

    /**
     * Matches text that consists only of letters, digits, white space and a few common punctuation marks. The pattern
     * is applied to a value after its placeholders have been removed. A closing brace is allowed too, because removing
     * a nested placeholder leaves the outer closing brace behind.
     */
    private static final Pattern PLAIN_TEXT = Pattern.compile("[\\w\\s.:/@+=}-]*");

    private Placeholders() {}

    /**
     * Returns {@code value} if it contains no placeholder.
     *
     * @param setting the name of the setting, for the message
     * @throws IllegalArgumentException if the value contains a placeholder; the message does not contain the value
     */
    public static String requireResolved(String setting, String value) {
        if (containsPlaceholder(value.strip())) {
            throw new IllegalArgumentException(setting + ": the value contains an unresolved placeholder such as"
                    + " ${NAME}. Define the variable that the placeholder refers to, or choose a different value.");
        }
        return value;
    }

    /**
     * Returns whether a text has the form of a placeholder anywhere. Unlike {@link #requireResolved}, this method makes
     * no exception for random text, so it suits names and paths.
     *
     * @param text the value of a setting
     * @return true if the text contains a placeholder
     */
    public static boolean occursIn(String text) {
        return PLACEHOLDER.matcher(text).find();
    }

    private static boolean containsPlaceholder(String value) {
        List<String> found =
                PLACEHOLDER.matcher(value).results().map(MatchResult::group).toList();
        return !found.isEmpty()
                && (found.stream().anyMatch(text -> WORD.matcher(text).lookingAt())
                        || PLAIN_TEXT
                                .matcher(PLACEHOLDER.matcher(value).replaceAll(""))
                                .matches());
    }
}
