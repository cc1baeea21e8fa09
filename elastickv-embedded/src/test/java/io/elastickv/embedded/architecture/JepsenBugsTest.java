package io.elastickv.embedded.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The Jepsen tests inject bugs by applying patches. This test checks that the patches still apply to this module's
 * sources.
 */
final class JepsenBugsTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    @Test
    void everyPatchFitsTheSources() throws Exception {
        assumeTrue(isThereGit(), "git is missing");
        List<Path> patches;
        try (Stream<Path> files = Files.list(ROOT.resolve("jepsen/bugs"))) {
            patches = files.filter(file -> file.toString().endsWith(".patch")).toList();
        }
        assertThat(patches).isNotEmpty();
        for (Path patch : patches) {
            assertThat(outputOf("apply", "--check", patch.toString())).isEmpty();
        }
    }

    private static boolean isThereGit() {
        try {
            return outputOf("rev-parse", "--local-env-vars").contains("GIT_DIR");
        } catch (IOException e) {
            return false;
        }
    }

    /** Runs git and returns its output. The output is empty if a patch applies. */
    private static String outputOf(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("git"));
        command.addAll(List.of(arguments));
        Process git = new ProcessBuilder(command)
                .directory(ROOT.toFile())
                .redirectErrorStream(true)
                .start();
        return new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
