package io.elastickv.embedded.internal.shared;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Interprets paths that come from configuration. Such a path often contains text that another program should have
 * replaced, such as <code>${DATA_DIR}</code> or {@code ~}. Java would take that text as the name of a directory below
 * the working directory.
 */
public final class ConfiguredPaths {
    private static final String TILDE = "~";

    /** Matches a whole name such as {@code $HOME} or {@code %APPDATA%}. */
    private static final Pattern VARIABLE = Pattern.compile("\\$[A-Z][A-Z0-9_]+|%[A-Za-z]\\w+%");

    private static final Pattern URL = Pattern.compile("(file|classpath):.*");

    private ConfiguredPaths() {}

    /**
     * Returns the path with a leading {@code ~} replaced by the user's home directory. A path that exists is returned
     * unchanged, whatever its name.
     *
     * @param setting the name of the setting, for the message
     * @param path the configured path
     * @return the path to use
     * @throws IllegalArgumentException if the part of the path that does not exist contains unresolved text
     */
    public static Path resolve(String setting, Path path) {
        if (Files.exists(path)) {
            return path;
        }
        Path expanded = expandHome(path);
        Path existing = expanded;
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        Optional<String> problem = existing == null ? problem(expanded) : placeholder(existing.relativize(expanded));
        if (problem.isPresent()) {
            throw new IllegalArgumentException(setting + " = " + path + ": " + problem.get());
        }
        return expanded;
    }

    /**
     * Replaces a leading {@code ~} by the user's home directory.
     *
     * @param path the configured path
     * @return the expanded path, or {@code path} if the path has no leading {@code ~}
     */
    public static Path expandHome(Path path) {
        if (!path.startsWith(TILDE)) {
            return path;
        }
        Path home = path.getFileSystem().getPath(System.getProperty("user.home"));
        return path.getNameCount() == 1 ? home : home.resolve(path.subpath(1, path.getNameCount()));
    }

    /**
     * Checks a path for text that was probably not meant literally. This method does not access the file system.
     *
     * @param path a path, or a part of a path
     * @return the problem and its remedy, or an empty result if the path looks ordinary
     */
    public static Optional<String> problem(Path path) {
        String text = path.toString();
        Optional<String> placeholder = placeholder(path);
        if (placeholder.isPresent()) {
            return placeholder;
        }
        // The JVM sets user.home to "?" if HOME is unset and /etc/passwd lacks the user, as in many containers.
        if (text.startsWith(TILDE) || path.startsWith("?")) {
            return Optional.of("the home directory is not known; write the absolute path");
        }
        if (text.startsWith("\"") || text.startsWith("'")) {
            return Optional.of("the path starts with a quotation mark; remove the quotation marks");
        }
        return URL.matcher(text).matches()
                ? Optional.of("the setting takes a path in the file system, not a URL; write the path without a prefix")
                : Optional.empty();
    }

    private static Optional<String> placeholder(Path path) {
        boolean found = Placeholders.occursIn(path.toString().replace(File.separatorChar, '/'));
        for (Path name : path) {
            found |= Placeholders.occursIn(name.toString())
                    || VARIABLE.matcher(name.toString()).matches();
        }
        return found
                ? Optional.of("the path contains an unresolved placeholder; define the variable, or write the path"
                        + " without it")
                : Optional.empty();
    }
}
