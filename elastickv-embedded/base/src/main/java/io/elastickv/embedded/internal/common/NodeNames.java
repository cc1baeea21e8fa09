package io.elastickv.embedded.internal.common;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The syntax of the names of nodes and zones. */
public final class NodeNames {

    /** Describes the syntax in an error message. */
    public static final String RULE =
            "must be 1 to 64 letters, digits, '.', '_' or '-', and start with a letter or a digit";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    private NodeNames() {}

    /** Returns whether {@code name} is a valid name. */
    public static boolean isValid(@Nullable String name) {
        return name != null && NAME.matcher(name).matches();
    }
}
