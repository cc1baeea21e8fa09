package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs a copy of the executable jar with {@code --json} in its own directory, and sends commands through a pipe. */
final class JarConsole implements AutoCloseable {

    static final Path BUILT_JAR = Path.of(System.getProperty("executable.jar"));

    private static final ObjectMapper JSON = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private final Process process;
    private final Path errors;
    private final Writer commands;
    private final BufferedReader results;

    JarConsole(Path directory, List<String> seeds) throws IOException {
        Files.copy(BUILT_JAR, directory.resolve("tool.jar"));
        errors = directory.resolve("errors");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder builder = new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-jar",
                        "tool.jar",
                        "--json",
                        "--timeout=60s",
                        "--seeds=" + String.join(",", seeds))
                .directory(directory.toFile())
                .redirectError(errors.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("ELASTICKV_"));
        process = builder.start();
        commands = process.outputWriter(UTF_8);
        results = process.inputReader(UTF_8);
    }

    /** Runs a command and returns the next line of standard output, which must be JSON. */
    JsonNode send(String command) throws IOException {
        commands.write(command + "\n");
        commands.flush();
        String line = results.readLine();
        assertThat(line)
                .as("the result of %s; standard error is: %s", command, errors())
                .isNotNull();
        return JSON.readTree(line);
    }

    /** Runs a command that must succeed. */
    JsonNode run(String command) throws IOException {
        JsonNode result = send(command);
        assertThat(result.has("error")).as("%s: %s", command, result).isFalse();
        return result;
    }

    String errors() throws IOException {
        return Files.readString(errors);
    }

    @Override
    public void close() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }
}
