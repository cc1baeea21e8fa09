package io.elastickv.codecs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the example programs in the manual are short, compile, and print the output that the programs' comments
 * state. The fragments on the migration page are only compiled.
 */
class DocumentedProgramsIT {
    private static final String DIRECTORY = ".dataDirectory(Path.of(\"data/n1\"))";

    /** A program's first call also waits for the node to start, which can exceed the default timeout under load. */
    private static final String LONG_TIMEOUT = ".requestTimeout(java.time.Duration.ofSeconds(60))";

    private static final String JAVA_BLOCK = "(?s)```java\\R(.*?)```";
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

    @TempDir
    Path temporary;

    @ParameterizedTest
    @Timeout(300)
    @CsvSource({
        "maps,1",
        "collections,1",
        "queues,1",
        "ranges,1",
        "indexes,1",
        "watch,1",
        "topics,1",
        "counters,1",
        "coordination,1",
        "transactions,2"
    })
    void programsPrintWhatTheySay(String page, int count) throws Exception {
        List<String> programs = all(JAVA_BLOCK, read(page));
        assertThat(programs).hasSize(count);
        for (String program : programs) {
            String name = all("public class (\\w+)", program).get(0);
            assertThat(program.lines().count()).as("lines of %s", name).isLessThanOrEqualTo(15);
            compile(name, withTestSettings(name, program));
            assertThat(run(name)).as("output of %s", name).isNotEmpty().isEqualTo(all("; // (.*)", program));
        }
    }

    @Test
    void blocksAndInlineCallsOfTheMigrationPageCompile() throws IOException {
        String page = read("migration");
        String blocks = String.join("", all(JAVA_BLOCK, page));
        // The first column of each table shows the calls of another product.
        String prose = page.replaceAll(JAVA_BLOCK, "").replaceAll("(?m)^\\|[^|]*", "");
        List<String> calls = all("`([^`]+)`", prose).stream()
                .filter(code -> code.contains("("))
                .toList();
        assertThat(calls).hasSizeGreaterThan(50);
        compile(
                "Migration",
                MIGRATION_CLASS.formatted(
                        String.join("\n", all(IMPORT, blocks)),
                        String.join("\n", all(RECORD, blocks)),
                        blocks.replaceAll(IMPORT, "").replaceAll(RECORD, ""),
                        String.join(";\n", calls)));
    }

    private static String read(String page) throws IOException {
        return Files.readString(Path.of("../../docs/guide", page + ".md"));
    }

    private String withTestSettings(String name, String program) throws IOException {
        assertThat(program).contains(DIRECTORY);
        String data = temporary.resolve("data-" + name).toString().replace('\\', '/');
        String settings = ".port(" + FreePorts.choose() + ")" + LONG_TIMEOUT + DIRECTORY.replace("data/n1", data);
        return program.replace(DIRECTORY, settings);
    }

    private void compile(String name, String program) throws IOException {
        Path source = Files.writeString(temporary.resolve(name + ".java"), program);
        var errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler()
                .run(
                        null,
                        errors,
                        errors,
                        "-proc:none",
                        "-cp",
                        System.getProperty("java.class.path"),
                        source.toString());
        assertThat(status).as("%s", errors.toString(UTF_8)).isZero();
    }

    private List<String> run(String name) throws Exception {
        var printed = new ByteArrayOutputStream();
        PrintStream before = System.out;
        try (var loader = new URLClassLoader(
                new URL[] {temporary.toUri().toURL()}, getClass().getClassLoader())) {
            System.setOut(new PrintStream(printed, true, UTF_8));
            loader.loadClass(name).getMethod("main", String[].class).invoke(null, (Object) new String[0]);
        } finally {
            System.setOut(before);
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
