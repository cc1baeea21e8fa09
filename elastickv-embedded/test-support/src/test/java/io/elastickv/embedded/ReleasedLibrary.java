package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/** Compiles a released commit from the repository's history, and keeps the jars in the user's cache directory. */
public final class ReleasedLibrary {
    /** Part of each jar's name. Increase the number when a change to this class affects the contents of the jars. */
    private static final int RECIPE = 1;

    private ReleasedLibrary() {}

    /**
     * Returns a class path with one jar for each of the given modules of a commit. Skips the test if a jar is not in
     * the cache and the repository lacks the commit.
     *
     * @param directory a temporary directory that exists as long as the class path is used
     * @param modules the directories of the modules, each after its dependencies; nested modules are included
     */
    public static String compile(String commit, Path directory, String... modules)
            throws IOException, InterruptedException {
        JarCache cache = JarCache.ofUser();
        List<String> jars = new ArrayList<>();
        for (String module : modules) {
            String name = "%s/%s-java%s-v%s.jar"
                    .formatted(
                            commit,
                            Path.of(module).getFileName(),
                            Runtime.version().feature(),
                            RECIPE);
            jars.add(cache.get(name, directory, jar -> build(commit, module, jars, jar))
                    .toString());
        }
        return String.join(File.pathSeparator, jars);
    }

    /** Compiles from one uncompressed archive into another, which avoids creating thousands of files. */
    private static void build(String commit, String module, List<String> dependencies, Path jar)
            throws IOException, InterruptedException {
        assumeTrue(
                git("cat-file", "-e", commit + "^{commit}"),
                "This test compiles commit " + commit + ", which this copy of the repository does not contain. Run it"
                        + " in a full clone, or run git fetch --unshallow first.");
        Path archive = jar.resolveSibling("sources.zip").toAbsolutePath();
        assertThat(git("archive", "-0", "-o", archive.toString(), commit, ":(glob)" + module + "/**/src/main/**"))
                .as("git archive succeeded")
                .isTrue();
        try (FileSystem in = FileSystems.newFileSystem(archive);
                FileSystem out = FileSystems.newFileSystem(jar, Map.of("create", "true", "noCompression", "true"));
                Stream<Path> entries = Files.walk(in.getPath("/"))) {
            List<Path> sources = new ArrayList<>();
            for (Path entry : entries.filter(Files::isRegularFile).toList()) {
                String[] resource = entry.toString().split("/src/main/resources/", 2);
                if (resource.length == 2) {
                    Path target = out.getPath("/", resource[1]);
                    Files.createDirectories(target.getParent());
                    Files.copy(entry, target);
                } else if (entry.toString().endsWith(".java") && !entry.endsWith("package-info.java")) {
                    sources.add(entry);
                }
            }
            javac(sources, dependencies, out.getPath("/"));
        }
    }

    private static void javac(List<Path> sources, List<String> dependencies, Path output) throws IOException {
        List<String> classPath = new ArrayList<>(dependencies);
        classPath.add(ProcessMember.CLASS_PATH);
        // Inline string concatenation saves every node process from linking each concatenation at its first use.
        List<String> options = List.of(
                "-proc:none",
                "-Xlint:none",
                "-XDstringConcat=inline",
                "-cp",
                String.join(File.pathSeparator, classPath));
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            files.setLocationFromPaths(StandardLocation.SOURCE_PATH, List.of());
            files.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(output));
            StringWriter messages = new StringWriter();
            boolean compiled = compiler.getTask(
                            messages, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
                    .call();
            assertThat(compiled).as("The release compiles. %s", messages).isTrue();
        }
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
