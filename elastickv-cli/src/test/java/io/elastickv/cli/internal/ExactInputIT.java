package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.embedded.LocalCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the tool stores and prints keys and values exactly, or refuses them. */
@Timeout(120)
class ExactInputIT {

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static Path options;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady();
        options = Files.writeString(
                directory.resolve("options"),
                "# The test's cluster\n--seeds " + cluster.seeds().get(0) + " # one node\n--timeout '60s'\n");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private void run(int expectedCode, byte[] input, String... command) {
        out.reset();
        String[] arguments =
                Stream.concat(Stream.of("@" + options), Stream.of(command)).toArray(String[]::new);
        int code = Client.run(
                "tool",
                arguments,
                new ByteArrayInputStream(input),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8));
        assertThat(code).as(err.toString(UTF_8)).isEqualTo(expectedCode);
    }

    private static Optional<String> stored(String key) {
        return cluster.node(0)
                .store()
                .get(Bytes.utf8(key))
                .map(found -> found.value().toUtf8());
    }

    @Test
    void keysAndValuesThatLookLikeArgumentFilesAreStoredAsWritten() throws IOException {
        String word = "@" + Files.writeString(directory.resolve("bob"), "content");
        run(ExitCode.OK, new byte[0], "put", word, "@" + word);
        assertThat(stored(word)).contains("@" + word);

        String script = "put piped " + word + "\nput dash -- -h\nput null _NULL_\nput variable ${user.home}\n";
        run(ExitCode.OK, script.getBytes(UTF_8));
        assertThat(Stream.of("piped", "dash", "null", "variable").flatMap(key -> stored(key).stream()))
                .containsExactly(word, "-h", "_NULL_", "${user.home}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void aScriptFromWindowsIsStoredExactly(String encoding) {
        String script = "\ufeffput " + encoding + " C:\\Größe\\new\r\nput 日本" + encoding + " \"a b\"\r\n";
        run(ExitCode.OK, script.getBytes(Charset.forName(encoding)));
        assertThat(stored(encoding)).contains("C:\\Größe\\new");
        assertThat(stored("日本" + encoding)).contains("a b");
    }

    /** The program {@code script} connects standard output to a terminal, as in an interactive shell. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void pipedCommandsRunWhileTheOutputIsATerminal() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "script is not installed");
        ProcessBuilder builder = new ProcessBuilder(
                "/usr/bin/script",
                "-qec",
                "echo 'put from-pipe value' | \"$JAVA\" -jar \"$JAR\" \"@$OPTIONS\"",
                "/dev/null");
        builder.environment()
                .putAll(Map.of(
                        "JAVA",
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString(),
                        "JAR", JarConsole.BUILT_JAR.toString(),
                        "OPTIONS", options.toString(),
                        "SHELL", "/bin/sh",
                        "TERM", "xterm"));
        Process process = builder.redirectErrorStream(true).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(process.waitFor()).as(output).isZero();
            assertThat(stored("from-pipe")).as(output).contains("value");
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void everyErrorInABatchNamesItsLine() {
        byte[] batch = "# comment\n\nget absent\nunknown\nput key value --ttl 0s\n".getBytes(UTF_8);

        run(ExitCode.USAGE, batch);
        assertThat(err.toString(UTF_8).lines())
                .satisfiesExactly(
                        line -> assertThat(line).isEqualTo("not found (line 3)"),
                        line -> assertThat(line).startsWith("invalid: line 4: "),
                        line -> assertThat(line).startsWith("invalid: line 5: "));

        run(ExitCode.USAGE, batch, "--json");
        assertThat(out.toString(UTF_8)).contains("\"the key does not exist\",\"line\":3}", "\"line\":4", "\"line\":5");
    }

    @Test
    void inputThatCannotBeStoredExactlyIsRefused() {
        run(ExitCode.USAGE, new byte[0], "put", "refused", "Gr\ufffd\ufffde");
        run(ExitCode.USAGE, new byte[0], "put", "refused", "-hello");
        run(ExitCode.USAGE, "put refused Größe\nput refused \"two\n".getBytes(ISO_8859_1));
        assertThat(err.toString(UTF_8)).contains("LC_ALL", "line 1: the text is not valid UTF-8", "line 2: word 3");
        assertThat(stored("refused")).isEmpty();
    }

    @Test
    void everyKeyThatScanPrintsCanBeReadAndDeleted() {
        Random random = new Random(88);
        Set<Bytes> keys = new HashSet<>();
        keys.add(Bytes.utf8("any:" + "\0".repeat(Limits.MAX_KEY_BYTES - 4)));
        while (keys.size() < 60) {
            keys.add(KeyFormatTest.randomKey("any:" + keys.size() + ":", random));
        }
        keys.forEach(key -> cluster.node(0).store().put(key, Bytes.utf8(hex(key))));
        run(ExitCode.OK, new byte[0], "scan", "--escaped", "--prefix", "any\\x3a");
        List<String> printed = out.toString(UTF_8).lines().toList();

        for (String command : List.of("get", "get --escaped")) {
            run(ExitCode.OK, forEach(command, printed));
            assertThat(out.toString(UTF_8).lines())
                    .containsExactlyInAnyOrderElementsOf(
                            keys.stream().map(ExactInputIT::hex).toList());
        }
        run(ExitCode.OK, forEach("delete --escaped", printed));
        assertThat(keys).allMatch(key -> cluster.node(0).store().get(key).isEmpty());
    }

    private static String hex(Bytes key) {
        return HexFormat.of().formatHex(key.toByteArray());
    }

    private static byte[] forEach(String command, List<String> keys) {
        return keys.stream()
                .map(key -> command + " -- \"" + key.replace("\\", "\\\\").replace("\"", "\\\"") + "\"\n")
                .collect(Collectors.joining())
                .getBytes(UTF_8);
    }

    @Test
    void aKeyThatLooksEscapedIsTakenAsWrittenUnlessAnOptionSaysOtherwise() {
        String script = """
                put --escaped k\\x00 binary
                put k\\x00 literal
                get k\\x00
                get --escaped k\\x00
                get --base64 awA=
                delete k\\x00
                delete k\\x00
                """;
        run(ExitCode.NOT_FOUND, script.getBytes(UTF_8));
        assertThat(out.toString(UTF_8).lines().skip(2)).containsExactly("literal", "binary", "binary", "deleted");
        assertThat(err.toString(UTF_8)).contains("add --escaped");
        assertThat(stored("k\0")).contains("binary");
    }

    @Test
    void aFileIsStoredAndPrintedByteForByte() throws IOException {
        byte[] content = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf, 0, (byte) 0xff, '\r', '\n'};
        Path file = Files.write(directory.resolve("binary"), content);
        run(ExitCode.OK, ("put binary --value-file " + file + "\nget binary --no-newline\n").getBytes(UTF_8));
        assertThat(out.toString(ISO_8859_1).replaceFirst("version \\d+\\R", ""))
                .isEqualTo(new String(content, ISO_8859_1));
    }

    @Test
    void withoutALocaleTextIsReadAndPrintedAsUtf8() throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "io.elastickv.cli.Main",
                        "@" + options)
                .redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C");
        Process tool = builder.start();
        try {
            try (OutputStream in = tool.getOutputStream()) {
                in.write("put größe Maß\nscan --prefix grö\n".getBytes(UTF_8));
            }
            assertThat(new String(tool.getInputStream().readAllBytes(), UTF_8).lines())
                    .contains("größe");
            assertThat(stored("größe")).contains("Maß");
        } finally {
            tool.destroyForcibly();
        }
    }
}
