package io.elastickv.classpath;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests that every guide opens with a program, and that the programs compile and print what the guides show. A program
 * is a Java block with a {@code main} method. Its output is shown in a {@code text} block directly after the program,
 * or else in the comments that follow its statements. The fragments on the migration page are only compiled.
 *
 * <p>The test is in this module because the programs use most of the libraries.
 */
class DocumentedProgramsIT {
    private static final Path GUIDES = Path.of("../../docs/guide");

    /** The module with Hibernate on its class path runs this guide's program. */
    private static final Set<String> RUN_ELSEWHERE = Set.of("hibernate.md");

    private static final int MAX_LINES = 50;

    /** A program spends much of its time waiting for its node, so several programs run at once. */
    private static final int THREADS = 4;

    /** A program's first call also waits for the node to start, which can exceed the default timeout under load. */
    private static final String LONG_TIMEOUT = ".requestTimeout(java.time.Duration.ofSeconds(60))";

    private static final String LOGGING_SYSTEM = "org.springframework.boot.logging.LoggingSystem";
    private static final String MAIN = "public static void main(";
    private static final String JAVA_BLOCK = "(?s)```java\\R(.*?)```";
    private static final String JAVA_AND_OUTPUT = JAVA_BLOCK + "(?:\\s*```text\\R(.*?)```)?";
    private static final String RECORD = "(?m)^(record .*})$";
    private static final String IMPORT = "(?m)^(import .*;)$";

    /** Declares the names that the migration page leaves to the reader. */
    private static final String MIGRATION_CLASS = """
            import io.elastickv.api.*;
            import io.elastickv.embedded.Elastickv;
            import java.io.Serializable;
            import java.time.*;
            import java.util.*;
            import java.util.concurrent.*;
            %s
            abstract class Migration {
                %s
                ElastickvNode node;
                Election election;
                String name, key, text;
                User value;
                Map<String, User> page;
                Duration ttl, idle, wait, maxHoldTime, delay;
                Instant deadline;
                long version, messageId;
                abstract void process(String job);
                abstract void saveOrDelete(String key, Optional<User> value);
                void fragments() throws Exception {
                    %s
                    %s;
                }
            }
            """;

    private record Program(String guide, String source, List<String> output) {
        String simpleName() {
            return all("(?m)^public class (\\w+)", source).get(0);
        }

        String className() {
            List<String> packages = all("(?m)^package (.*);", source);
            return packages.isEmpty() ? simpleName() : packages.get(0) + "." + simpleName();
        }

        String title() {
            return guide + ": " + simpleName();
        }
    }

    @TempDir
    static Path temporary;

    private static final ExecutorService RUNNERS = Executors.newFixedThreadPool(THREADS);

    /** Sets the log level in code, because {@link LoggingTest} rejects a configuration file on the class path. */
    @BeforeAll
    static void logOnlyWarnings() {
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
        System.setProperty(LOGGING_SYSTEM, "none");
    }

    @AfterAll
    static void stop() {
        RUNNERS.shutdownNow();
        System.clearProperty(LOGGING_SYSTEM);
    }

    @TestFactory
    Stream<DynamicTest> everyGuideOpensWithAShortProgramAndShowsItsOutput() throws IOException {
        return guides().entrySet().stream()
                .map(guide -> dynamicTest(guide.getKey(), () -> {
                    String opening = guide.getValue().split("(?m)^## ", 2)[0];
                    assertThat(all(JAVA_BLOCK, opening).stream().findFirst().orElse(""))
                            .as("the first Java block of %s, before the first section", guide.getKey())
                            .contains(MAIN);
                    for (Program program : programs(guide.getKey(), guide.getValue())) {
                        assertThat(program.source().lines()).as(program.title()).hasSizeLessThanOrEqualTo(MAX_LINES);
                        assertThat(program.output())
                                .as("output that is shown for %s", program.title())
                                .isNotEmpty();
                    }
                }));
    }

    @TestFactory
    Stream<DynamicTest> programsCompileAndPrintWhatTheGuidesShow() throws IOException {
        Map<String, String> guides = guides();
        List<Program> programs = guides.keySet().stream()
                .filter(guide -> !RUN_ELSEWHERE.contains(guide))
                .flatMap(guide -> programs(guide, guides.get(guide)).stream())
                .toList();
        assertThat(programs).extracting(Program::simpleName).doesNotHaveDuplicates();

        List<Path> sources = new ArrayList<>(List.of(write("Migration", fragments(guides.get("migration.md")))));
        for (Program program : programs) {
            sources.add(write(program.simpleName(), withTestSettings(program)));
        }
        Path classes = compile(sources);

        List<DynamicTest> tests = new ArrayList<>();
        for (Program program : programs) {
            Future<List<String>> printed = RUNNERS.submit(() -> run(program, classes));
            tests.add(dynamicTest(
                    program.title(),
                    () -> assertThat(printed.get(2, TimeUnit.MINUTES))
                            .as("output of %s", program.title())
                            .isEqualTo(program.output())));
        }
        return tests.stream();
    }

    /** Returns the text of each guide by its file name. */
    private static Map<String, String> guides() throws IOException {
        Map<String, String> guides = new TreeMap<>();
        try (var files = Files.newDirectoryStream(GUIDES, "*.md")) {
            for (Path file : files) {
                guides.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        assertThat(guides).isNotEmpty();
        return guides;
    }

    private static List<Program> programs(String guide, String text) {
        return Pattern.compile(JAVA_AND_OUTPUT)
                .matcher(text)
                .results()
                .filter(block -> block.group(1).contains(MAIN))
                .map(block -> new Program(
                        guide,
                        block.group(1),
                        block.group(2) == null
                                ? all("; // (.*)", block.group(1))
                                : block.group(2).lines().toList()))
                .toList();
    }

    /** Returns a class with the fragments and the inline calls of the migration page. */
    private static String fragments(String page) {
        List<String> fragments = all(JAVA_BLOCK, page).stream()
                .filter(block -> !block.contains(MAIN))
                .toList();
        String blocks = String.join("", fragments);
        // The first column of each table shows the calls of another product.
        String prose = page.replaceAll(JAVA_AND_OUTPUT, "").replaceAll("(?m)^\\|[^|]*", "");
        List<String> calls = all("`([^`]+)`", prose).stream()
                .filter(code -> code.contains("("))
                .toList();
        assertThat(calls).hasSizeGreaterThan(50);
        return MIGRATION_CLASS.formatted(
                String.join("\n", all(IMPORT, blocks)),
                String.join("\n", all(RECORD, blocks)),
                blocks.replaceAll(IMPORT, "").replaceAll(RECORD, ""),
                String.join(";\n", calls));
    }

    /** Gives a program its own port, directory and output stream. The line numbers do not change. */
    private static String withTestSettings(Program program) {
        return program.source()
                .replace("Elastickv.builder()", "Elastickv.builder().port(0)" + LONG_TIMEOUT)
                .replace("TestCluster.builder()", "TestCluster.builder().customize(each -> each" + LONG_TIMEOUT + ")")
                .replace("data/n1", dataDirectory(program))
                .replace("System.out", program.simpleName() + ".out")
                .replace(MAIN, "public static java.io.PrintStream out; " + MAIN);
    }

    /** Returns the test settings for a Spring Boot application. The other programs ignore their arguments. */
    private static String[] arguments(Program program) {
        return new String[] {
            "--elastickv.name=n1",
            "--elastickv.port=0",
            "--elastickv.request-timeout=60s",
            "--elastickv.data-directory=" + dataDirectory(program),
            "--spring.main.banner-mode=off",
            // The JCache provider is global, so the JCache program would use the settings of a running application.
            "--spring.autoconfigure.exclude=io.elastickv.spring.ElastickvJCacheAutoConfiguration"
        };
    }

    private static String dataDirectory(Program program) {
        return temporary.resolve("data-" + program.simpleName()).toString().replace('\\', '/');
    }

    private static Path write(String className, String source) throws IOException {
        return Files.writeString(temporary.resolve(className + ".java"), source);
    }

    /** Compiles the sources in one call, and returns the directory of the classes. */
    private static Path compile(List<Path> sources) throws IOException {
        Path classes = Files.createDirectory(temporary.resolve("classes"));
        Stream<String> options =
                Stream.of("-proc:none", "-cp", System.getProperty("java.class.path"), "-d", classes.toString());
        String[] arguments =
                Stream.concat(options, sources.stream().map(Path::toString)).toArray(String[]::new);
        var errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments);
        assertThat(status).as("%s", errors.toString(UTF_8)).isZero();
        return classes;
    }

    private static List<String> run(Program program, Path classes) throws Exception {
        var printed = new ByteArrayOutputStream();
        ClassLoader parent = DocumentedProgramsIT.class.getClassLoader();
        try (var loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, parent)) {
            Thread.currentThread().setContextClassLoader(loader);
            Class<?> type = loader.loadClass(program.className());
            type.getField("out").set(null, new PrintStream(printed, true, UTF_8));
            type.getMethod("main", String[].class).invoke(null, (Object) arguments(program));
        }
        return printed.toString(UTF_8).lines().toList();
    }

    private static List<String> all(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
