package io.elastickv.benchmarks.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A JVM that runs a node or a measurement for this process. Each line of the child's standard input is a request, which
 * gets one line of standard output as its answer. The child exits at the end of its input.
 *
 * @param name identifies the child in error messages
 */
public record ChildJvm(String name, Process process) implements AutoCloseable {
    public static final String CLASS_PATH = System.getProperty("java.class.path");

    /** The prefix that distinguishes answers from the output of the JVM and its agents. */
    private static final String ANSWER = "answer ";

    /** With these flags, this build and earlier releases have the same default: off-heap storage without a limit. */
    private static final List<String> OPEN_PACKAGES = List.of(
            "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED", "--add-opens=java.base/java.lang=ALL-UNNAMED");

    /** Answers the requests in a child. */
    public interface Handler {
        /** Returns the answer to the words of a request. The answer's string form must be one line. */
        Object answer(String[] request) throws Exception;
    }

    /** Returns the command that runs the main method of a class. */
    public static List<String> command(List<String> options, String classPath, Class<?> main, Object... arguments) {
        List<String> command = new ArrayList<>(OPEN_PACKAGES);
        command.add(0, Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, main.getName()));
        Stream.of(arguments).map(Object::toString).forEach(command::add);
        return command;
    }

    /** Starts a child whose standard error goes to {@code log}. */
    public static ChildJvm start(String name, List<String> command, Redirect log) {
        try {
            return new ChildJvm(
                    name, new ProcessBuilder(command).redirectError(log).start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Runs a measurement in a new JVM, so that earlier measurements affect neither the memory usage nor the compiled
     * code. The JVM touches its whole heap at startup, so any later growth of the resident memory is off-heap memory.
     *
     * @param main a class whose main method calls {@link #serveFigures}
     * @return the figures by name
     */
    public static Map<String, Double> measure(Class<?> main, long heapMegabytes, Object... arguments) {
        List<String> command = command(fixedHeap(heapMegabytes), CLASS_PATH, main, arguments);
        command.removeAll(OPEN_PACKAGES); // Applications run without the flags.
        return figures(command, arguments);
    }

    /** Runs a measurement in a new JVM with the given class path. */
    public static Map<String, Double> measure(
            String classPath, Class<?> main, long heapMegabytes, Object... arguments) {
        return figures(command(fixedHeap(heapMegabytes), classPath, main, arguments), arguments);
    }

    private static List<String> fixedHeap(long heapMegabytes) {
        return List.of(
                "-Xms" + heapMegabytes + "m",
                "-Xmx" + heapMegabytes + "m",
                "-XX:+AlwaysPreTouch",
                // CpuClock can exclude only the compiler threads that are still running.
                "-XX:-UseDynamicNumberOfCompilerThreads");
    }

    private static Map<String, Double> figures(List<String> command, Object[] arguments) {
        try (ChildJvm child = start("the measurement " + List.of(arguments), command, Redirect.INHERIT)) {
            Map<String, Double> figures = new LinkedHashMap<>();
            for (String figure : child.ask("measure").split("\t")) {
                String[] fields = figure.split("=");
                figures.put(fields[0], Double.parseDouble(fields[1]));
            }
            return figures;
        }
    }

    /** Sends a request and waits for the answer. */
    public String ask(String request) {
        send(request);
        return receive();
    }

    public void send(String request) {
        try {
            process.outputWriter(UTF_8).append(request).append('\n').flush();
        } catch (IOException e) {
            throw exited(e);
        }
    }

    public String receive() {
        try {
            BufferedReader output = process.inputReader(UTF_8);
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (line.startsWith(ANSWER)) {
                    return line.substring(ANSWER.length());
                }
                System.err.println(line);
            }
            throw exited(null);
        } catch (IOException e) {
            throw exited(e);
        }
    }

    private IllegalStateException exited(@Nullable IOException cause) {
        int code = process.onExit().join().exitValue();
        return new IllegalStateException(name + " exited with code " + code + "; see its output", cause);
    }

    /** Kills the child with SIGKILL, and waits until the child has exited. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    /** Runs in the child. Creates the handler, answers all requests, and then ends the JVM. */
    public static void serve(Callable<Handler> startup) {
        PrintStream answers = new PrintStream(System.out, true, UTF_8);
        System.setOut(System.err);
        try {
            Handler handler = startup.call();
            BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                answers.println(ANSWER + handler.answer(line.split(" ")));
            }
        } catch (Exception | Error e) {
            e.printStackTrace(System.err);
            // The stores have threads that would keep the JVM alive.
            Runtime.getRuntime().halt(1);
        }
        System.exit(0);
    }

    /** Runs in the child of {@link #measure}. The names of the figures must contain no tabs or equals signs. */
    public static void serveFigures(Callable<Map<String, Double>> measurement) {
        serve(() -> request -> measurement.call().entrySet().stream()
                .map(figure -> figure.getKey() + "=" + figure.getValue())
                .collect(Collectors.joining("\t")));
    }
}
