package io.elastickv.samples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs an executable jar in a separate process, as a user would. Closing this object kills the process. */
final class JarProcess implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Process process;
    private final Path out;
    private final Path err;

    private JarProcess(Process process, Path out, Path err) {
        this.process = process;
        this.out = out;
        this.err = err;
    }

    /** Starts the demo. The demo's temporary files and output go to {@code directory}. */
    static JarProcess demo(Path directory, String... arguments) throws IOException {
        return demoOn(Path.of(System.getProperty("java.home")), List.of(), directory, arguments);
    }

    /** Starts the demo on the given Java runtime. */
    static JarProcess demoOn(Path javaHome, List<String> jvmOptions, Path directory, String... arguments)
            throws IOException {
        Path input = Files.createTempFile(directory, "no", ".input");
        return start(javaHome, jvmOptions, "demo.jar", directory, input, arguments);
    }

    /** Starts the client with the given text as its standard input. */
    static JarProcess client(Path directory, String input, String... arguments) throws IOException {
        Path file = Files.writeString(Files.createTempFile(directory, "client", ".input"), input);
        return start(Path.of(System.getProperty("java.home")), List.of(), "client.jar", directory, file, arguments);
    }

    private static JarProcess start(
            Path javaHome, List<String> jvmOptions, String jarProperty, Path directory, Path input, String... arguments)
            throws IOException {
        Path out = Files.createTempFile(directory, "process", ".out");
        Path err = Files.createTempFile(directory, "process", ".err");
        List<String> command = new ArrayList<>();
        command.add(javaHome.resolve("bin").resolve("java").toString());
        command.add("-XX:TieredStopAtLevel=1"); // The process ends before the optimizing compiler would pay off.
        command.addAll(jvmOptions);
        command.addAll(List.of("-Djava.io.tmpdir=" + directory, "-jar", System.getProperty(jarProperty)));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(input.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment()
                .keySet()
                .removeAll(List.of(
                        "ELASTICKV_PASSWORD",
                        "ELASTICKV_SHARED_SECRET",
                        "ELASTICKV_SHAREDSECRET",
                        "JAVA_TOOL_OPTIONS"));
        return new JarProcess(builder.start(), out, err);
    }

    /** Waits until the process prints its ready line, and returns that line. */
    String awaitReady() {
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> out().endsWith(System.lineSeparator()) || !process.isAlive());
        assertThat(out()).as("standard output; standard error is: %s", err()).startsWith("ready redis=");
        return out().strip();
    }

    /** Waits until the process exits and returns the exit code. */
    int awaitExit() throws InterruptedException {
        assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                .as("ended within %s; standard error is: %s", PATIENCE, err())
                .isTrue();
        return process.exitValue();
    }

    /** Asks the process to exit, as a service manager or Ctrl-C would, and waits until it has exited. */
    void terminate() throws InterruptedException {
        process.destroy();
        awaitExit();
    }

    /** Kills the process like {@code kill -9} and waits until it has exited. */
    void kill() throws InterruptedException {
        process.destroyForcibly();
        awaitExit();
    }

    String out() {
        return read(out);
    }

    String err() {
        return read(err);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file, UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws InterruptedException {
        kill();
    }
}
