package io.elastickv.embedded.internal.replicas.directory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The argument file through which a logged command gets a generated secret, which must not appear in the log. */
public final class ToolArguments {

    static final String FILE = "tool-arguments";

    private static final Logger LOG = LoggerFactory.getLogger(ToolArguments.class);

    private ToolArguments() {}

    /** Writes the file into a data directory, and returns the argument for the tool, quoted for a shell. */
    public static String write(Path directory, String secret) throws IOException {
        Path file = directory.resolve(FILE).toAbsolutePath();
        // On a POSIX file system, only the owner can read a temporary file.
        Path draft = Files.createTempFile(directory, FILE, null);
        try {
            Files.writeString(draft, "--secret " + secret + "\n");
            Files.move(draft, file, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(draft);
        }
        return "'@" + file.toString().replace("'", "'\\''") + "'";
    }

    /** Deletes the file if it exists. */
    public static void delete(Path directory) {
        try {
            Files.deleteIfExists(directory.resolve(FILE));
        } catch (IOException e) {
            LOG.debug("Cannot clean {}.", directory, e);
        }
    }
}
