package io.elastickv.embedded;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Checks for programs that tests need and that are not part of the JDK. */
public final class ExternalPrograms {
    private ExternalPrograms() {}

    /** Skips the current test with a reason unless the program is on the {@code PATH}. */
    public static void assumeInstalled(String program) {
        assumeTrue(
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program))),
                program + " is not installed");
    }
}
