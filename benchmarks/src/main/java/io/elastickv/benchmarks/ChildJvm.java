package io.elastickv.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs a measurement in a new JVM, so that earlier measurements affect neither the memory usage nor the compiled code.
 *
 * <p>The new JVM touches its whole heap at startup. Any later growth of the resident memory is therefore off-heap
 * memory.
 */
public final class ChildJvm {

    private static final String FIGURES = "figures.tsv";

    /** The work of a child JVM. */
    public interface Measurement {
        /** Returns the measured figures by name. The measurement may create files in {@code directory}. */
        Map<String, Double> run(Path directory) throws Exception;
    }

    private ChildJvm() {}

    /**
     * Runs the main method of a class in a new JVM and returns its figures. The main method must call {@link #serve}.
     *
     * @param parent the parent of the child's temporary directory, which is removed at the end
     * @param arguments the arguments of the main method, to which the temporary directory is appended
     * @throws IllegalStateException if the child fails
     */
    public static Map<String, Double> run(Class<?> main, long heapMegabytes, Path parent, Object... arguments)
            throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(Files.createDirectories(parent), "elastickv-benchmark-");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms" + heapMegabytes + "m",
                "-Xmx" + heapMegabytes + "m",
                "-XX:+AlwaysPreTouch",
                // CpuClock can exclude only the compiler threads that are still running.
                "-XX:-UseDynamicNumberOfCompilerThreads",
                "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        for (Object argument : arguments) {
            command.add(argument.toString());
        }
        command.add(directory.toString());
        Process child = new ProcessBuilder(command).redirectErrorStream(true).start();
        Runnable cleanUp = () -> {
            child.destroyForcibly().onExit().join();
            BenchmarkMain.remove(directory);
        };
        // Clean up even after an interrupt, because a run can write gigabytes.
        Thread hook = new Thread(cleanUp, "elastickv-benchmark-cleaner");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            child.getInputStream().transferTo(System.err);
            if (child.waitFor() != 0) {
                throw new IllegalStateException("the measurement " + List.of(arguments) + " failed with exit code "
                        + child.exitValue() + "; see its output above");
            }
            Map<String, Double> figures = new LinkedHashMap<>();
            for (String line : Files.readAllLines(directory.resolve(FIGURES))) {
                String[] fields = line.split("\t");
                figures.put(fields[0], Double.parseDouble(fields[1]));
            }
            return figures;
        } finally {
            Runtime.getRuntime().removeShutdownHook(hook);
            cleanUp.run();
        }
    }

    /** Runs a measurement in the child JVM, passes its figures to the parent and ends the JVM. */
    public static void serve(String[] args, Measurement measurement) {
        Path directory = Path.of(args[args.length - 1]);
        int exitCode = 1;
        try {
            List<String> lines = new ArrayList<>();
            measurement.run(directory).forEach((name, figure) -> lines.add(name + "\t" + figure));
            Files.write(directory.resolve(FIGURES), lines);
            exitCode = 0;
        } catch (Exception | Error e) {
            System.err.println("the measurement failed");
            e.printStackTrace(System.err);
        }
        System.exit(exitCode);
    }
}
