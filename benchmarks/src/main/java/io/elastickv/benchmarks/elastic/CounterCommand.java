package io.elastickv.benchmarks.elastic;

import io.elastickv.benchmarks.cluster.ReleaseOption;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.elastic.HotObjectRun.Kind;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the rate of one counter that all nodes increment. */
@Command(name = "counter", description = "Runs each node in a separate process. All nodes increment one counter.")
public final class CounterCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--nodes", description = "The number of nodes.")
    private int nodes = 6;

    @Option(names = "--load", description = "The number of increments in flight on each node.")
    private int load = 64;

    @Option(names = "--quota", description = "The percentage of a processor for each node. Needs Linux and root.")
    private int quotaPercent;

    @Option(names = "--warm", description = "The seconds of load before the quota applies.")
    private int warm = 15;

    @Option(names = "--seconds", description = "The duration of each measurement.")
    private int seconds = 5;

    @Option(names = "--rounds", description = "The number of measurements of each cluster.")
    private int rounds = 5;

    @Mixin
    private ReleaseOption release = new ReleaseOption();

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException, InterruptedException {
        OptionLimits.check(spec, "--nodes", nodes, 1, 50);
        OptionLimits.check(spec, "--load", load, 1, 4_096);
        OptionLimits.check(spec, "--quota", quotaPercent, quotaPercent == 0 ? 0 : 10, 100);
        OptionLimits.check(spec, "--warm", warm, 0, 3_600);
        OptionLimits.check(spec, "--seconds", seconds, 1, 3_600);
        OptionLimits.check(spec, "--rounds", rounds, 1, 100);
        ProcessUsage.printMachine();
        double rate = measure("this build", release.classPath(false));
        if (release.isGiven()) {
            System.out.printf(Locale.ROOT, "ratio: %.2f%n", rate / measure("other build", release.classPath(true)));
        }
        return 0;
    }

    private double measure(String build, String classPath) throws IOException, InterruptedException {
        try (TemporaryDirectory data = workspace.create();
                CpuQuota quota = new CpuQuota(quotaPercent, 10)) {
            Duration warming = Duration.ofSeconds(warm);
            return new HotObjectRun(
                            Kind.COUNTER, nodes, nodes * load, quota, warming, Duration.ofSeconds(seconds), rounds)
                    .measure(data.path(), build, classPath);
        }
    }
}
