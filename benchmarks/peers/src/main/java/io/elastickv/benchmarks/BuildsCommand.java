package io.elastickv.benchmarks;

import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Compares builds of Elastickv whose speeds differ by only a few percent. A virtual machine's speed changes more than
 * that from one minute to the next, so each build keeps a warm JVM, and the builds take short turns.
 */
@Command(
        name = "builds",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = "Compares the puts and gets of this build with other builds of Elastickv, in short turns.")
final class BuildsCommand implements Callable<Integer> {

    private static final List<String> OPERATIONS = List.of("put", "get");
    private static final List<Integer> IN_FLIGHT = List.of(1, 64, 256);
    private static final int WARMUP_PASSES = 4;
    private static final long RAMP_UP_MILLIS = 60;
    private static final long TURN_MILLIS = 300;

    @Parameters(arity = "1..*", paramLabel = "API_JAR,EMBEDDED_JAR", description = "The jars of each other build.")
    private List<String> builds = List.of();

    @Option(names = "--rounds", description = "How often the comparison is repeated with new JVMs.")
    private int rounds = 3;

    @Option(names = "--turns", description = "The turns of each build per load and round.")
    private int turns = 21;

    @Mixin
    private Workspace workspace = new Workspace();

    /** The median ratio of each round, by load and other build. */
    private final Map<String, Samples> medians = new LinkedHashMap<>();

    @Override
    public Integer call() throws IOException {
        if (rounds < 1 || turns < 1) {
            System.err.println("--rounds and --turns must be positive");
            return 2;
        }
        List<List<Path>> jars = new ArrayList<>(List.of(List.of()));
        builds.forEach(build -> jars.add(Stream.of(build.split(","))
                .map(new ReleaseOption.ExistingFile()::convert)
                .toList()));
        for (int round = 1; round <= rounds; round++) {
            try (TemporaryDirectory directory = workspace.create()) {
                runRound(jars, directory.path());
            }
            System.out.println("After round " + round + ", this build's throughput divided by the other build's:");
            medians.forEach((load, ratios) -> System.out.println("  " + load + ": " + ratios.format("%.2f")));
        }
        return 0;
    }

    private void runRound(List<List<Path>> jars, Path directory) {
        List<ContenderProcess> processes = new ArrayList<>();
        try {
            for (List<Path> build : jars) {
                Path data = directory.resolve("build-" + processes.size());
                processes.add(
                        new ContenderProcess(PeersMain.Store.ELASTICKV, ReleaseOption.classPathWith(build), data));
                // Cold JVMs that load their keys at the same time can exceed the request timeout.
                warmUp(processes.get(processes.size() - 1));
            }
            for (int pass = 1; pass < WARMUP_PASSES; pass++) {
                processes.forEach(BuildsCommand::warmUp);
            }
            OPERATIONS.forEach(operation -> IN_FLIGHT.forEach(inFlight -> compare(processes, operation, inFlight)));
        } finally {
            processes.forEach(ContenderProcess::close);
        }
    }

    /** Runs all loads, and writes enough for a checkpoint, because each of these causes recompilation at first. */
    private static void warmUp(ContenderProcess process) {
        process.measure("put", 256, 0, 6_000);
        OPERATIONS.forEach(operation -> IN_FLIGHT.forEach(inFlight -> process.measure(operation, inFlight, 0, 700)));
    }

    private void compare(List<ContenderProcess> processes, String operation, int inFlight) {
        List<Samples> ratios =
                Stream.generate(Samples::new).limit(processes.size()).toList();
        List<ContenderProcess> order = new ArrayList<>(processes);
        for (int turn = 0; turn < turns; turn++) {
            // Background work continues after a turn, so no build may always follow the same other build.
            Collections.shuffle(order);
            double[] rates = new double[processes.size()];
            for (ContenderProcess process : order) {
                rates[processes.indexOf(process)] = process.measure(operation, inFlight, RAMP_UP_MILLIS, TURN_MILLIS)
                        .perSecond();
            }
            for (int other = 1; other < rates.length; other++) {
                ratios.get(other).add(rates[0] / rates[other]);
            }
        }
        for (int other = 1; other < processes.size(); other++) {
            medians.computeIfAbsent(
                            operation + "s, " + inFlight + " in flight, build " + other, unseen -> new Samples())
                    .add(ratios.get(other).median());
        }
    }
}
