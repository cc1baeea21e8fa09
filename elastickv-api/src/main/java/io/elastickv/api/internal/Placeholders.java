package io.elastickv.api.internal;

import java.util.regex.Pattern;

/**
 * Detects configuration placeholders that were not replaced by a value. Spring, Kubernetes and other tools keep the
 * literal text when a variable is undefined, and that text would be an easily guessed secret.
 *
 * <p>The patterns require a plausible variable name, so that generated passwords with special characters are accepted.
 */
public final class Placeholders {
    private static final String NAME = "[A-Za-z_][\\w.-]*";

    /** Human-chosen passwords often start with a dollar sign, so {@code $NAME} must look like a typical variable. */
    private static final String VARIABLE = "([A-Z][A-Z0-9]*(_[A-Z0-9]+)+|[A-Z]*(SECRET|PASSWORD))";

    private static final Pattern PLACEHOLDER = Pattern.compile(String.join(
            "|",
            // ${NAME}, ${NAME:default} and ${{ name }}: Spring, Maven, shells and CI systems. #{name}: Spring.
            "[$#]\\{\\s*@?" + NAME + "\\s*([:/@|?\\[(][^}]*)?}",
            // ${NAME without the closing brace.
            "^\\$\\{" + NAME + "$",
            // $(NAME): Kubernetes.
            "\\$\\(" + NAME + "\\)",
            // {{ .Values.name }}: Helm, Jinja and similar templates.
            "\\{\\{-?\\s*[.$]?" + NAME + "(\\s[^{}]*)?}}",
            // $NAME: shells. %NAME%: Windows. @name@: Maven resource filtering.
            "^\\$(env:)?" + VARIABLE + "$",
            "^%" + VARIABLE + "%$",
            "^@(" + VARIABLE + "|[a-z][A-Za-z]*([._-][A-Za-z]+)+)@$"));

    private Placeholders() {}

    /**
     * Returns {@code value} if it contains no placeholder.
     *
     * @param setting the name of the setting, for the message
     * @throws IllegalArgumentException if the value contains a placeholder; the message does not contain the value
     */
    public static String requireResolved(String setting, String value) {
        if (PLACEHOLDER.matcher(value.strip()).find()) {
            throw new IllegalArgumentException(setting + ": the value contains an unresolved placeholder such as"
                    + " ${NAME}. Define the variable that the placeholder refers to, or choose a different value.");
        }
        return value;
    }
}
