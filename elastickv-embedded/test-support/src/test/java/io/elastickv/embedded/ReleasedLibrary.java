package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Compiles a released commit from the repository's history. */
public final class ReleasedLibrary {
    private ReleasedLibrary() {}

    /**
     * Returns a directory with the classes and resources of some modules of a commit. Skips the test if the repository
     * lacks the commit.
     */
    public static Path compile(String commit, Path directory, String... modules)
            throws IOException, InterruptedException {
        assumeTrue(
                git("cat-file", "-e", commit + "^{commit}"),
                "This test compiles commit " + commit + ", which this copy of the repository does not contain. Run it"
                        + " in a full clone, or run git fetch --unshallow first.");
        Path archive = directory.resolve("release.zip");
        List<String> command = new ArrayList<>(List.of("archive", "-o", archive.toString(), commit));
        Stream.of(modules).forEach(module -> command.add(module + "/src/main"));
        assertThat(git(command.toArray(String[]::new)))
                .as("git archive succeeded")
                .isTrue();
        List<Path> sources = new ArrayList<>();
        try (FileSystem zip = FileSystems.newFileSystem(archive);
                Stream<Path> entries = Files.walk(zip.getPath("/"))) {
            for (Path entry : entries.filter(Files::isRegularFile).toList()) {
                String[] resource = entry.toString().split("/src/main/resources/");
                if (resource.length == 2) {
                    copy(entry, directory.resolve("classes").resolve(resource[1]));
                } else if (entry.toString().endsWith(".java")) {
                    sources.add(copy(entry, directory.resolve("sources" + entry)));
                }
            }
        }
        return ProcessMember.compilePatch(sources, directory);
    }

    private static Path copy(Path entry, Path target) throws IOException {
        Files.createDirectories(target.getParent());
        return Files.copy(entry, target, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Runs git in the repository's root directory, and returns whether it succeeded. */
    private static boolean git(String... arguments) throws InterruptedException {
        Path root = Path.of("").toAbsolutePath();
        while (root.getParent() != null && !Files.isDirectory(root.resolve("elastickv-api"))) {
            root = root.getParent();
        }
        List<String> command = new ArrayList<>(List.of("git", "-C", root.toString()));
        command.addAll(List.of(arguments));
        try {
            Process git = new ProcessBuilder(command).redirectErrorStream(true).start();
            git.getInputStream().transferTo(System.out);
            return git.waitFor() == 0;
        } catch (IOException e) {
            System.out.println("Could not run git: " + e);
            return false;
        }
    }
}
