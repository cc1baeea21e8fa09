package io.elastickv.benchmarks;

import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.cluster.ReleaseOption;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures what one empty node costs its application. Each node has a new JVM with the default heap and collector. */
@Command(
        name = "footprint",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = "Measures the start, the idle CPU time and the memory of one empty node. Needs Linux.")
final class FootprintCommand implements Callable<Integer> {

    /** The idle CPU time is measured from one to two of these periods after the first put. */
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(20);

    private record Subject(
            String title,
            String store,
            boolean ofRelease,
            List<String> jvmOptions,
            Samples startSeconds,
            Samples idlePercent,
            Samples megabytes) {
        Subject(String title, String store, boolean ofRelease, String... jvmOptions) {
            this(title, store, ofRelease, List.of(jvmOptions), new Samples(), new Samples(), new Samples());
        }
    }

    @Option(names = "--rounds", description = "How often each node is measured.")
    private int rounds = 5;

    @Mixin
    private ReleaseOption release = new ReleaseOption();

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (rounds < 1 || !Files.exists(Path.of("/proc/self/status"))) {
            System.err.println("--rounds must be positive, and the system must be Linux");
            return 2;
        }
        List<Subject> subjects = new ArrayList<>();
        subjects.add(new Subject("Hazelcast", FootprintMain.HAZELCAST, false));
        for (String storage : List.of("HEAP", "OFF_HEAP")) {
            subjects.add(new Subject("Elastickv, " + storage, storage, false));
            if (release.isGiven()) {
                subjects.add(new Subject("Earlier release, " + storage, storage, true));
            }
        }
        try (TemporaryDirectory archives = workspace.create()) {
            for (String store : List.of(FootprintMain.HAZELCAST, "HEAP", "OFF_HEAP")) {
                subjects.add(withClassArchive(store, archives.path()));
            }
            for (int round = 0; round < rounds; round++) {
                measure(subjects);
            }
        }
        MarkdownTable table = new MarkdownTable(
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                1,
                List.of("Node", "CPU seconds until the first put", "Idle CPU, % of a processor", "Resident MB"));
        subjects.forEach(one -> table.row(List.of(
                one.title, one.startSeconds.format("%.2f"), one.idlePercent.format("%.2f"), one.megabytes.toString())));
        return 0;
    }

    /** Starts the nodes one after another, and lets them idle side by side. */
    private void measure(List<Subject> subjects) throws IOException, InterruptedException {
        TemporaryDirectory directory = workspace.create();
        List<Process> processes = new ArrayList<>();
        long[] nanos = new long[subjects.size()];
        long[] cpuNanos = new long[subjects.size()];
        try {
            for (int i = 0; i < nanos.length; i++) {
                Process process = start(subjects.get(i), directory.path().resolve("node" + i));
                processes.add(process);
                subjects.get(i).startSeconds.add(cpuNanos(process) / 1e9);
                nanos[i] = System.nanoTime();
            }
            for (int i = 0; i < nanos.length; i++) {
                TimeUnit.NANOSECONDS.sleep(nanos[i] + PERIOD_NANOS - System.nanoTime());
                nanos[i] = System.nanoTime();
                cpuNanos[i] = cpuNanos(processes.get(i));
            }
            for (int i = 0; i < nanos.length; i++) {
                TimeUnit.NANOSECONDS.sleep(nanos[i] + PERIOD_NANOS - System.nanoTime());
                Process process = processes.get(i);
                subjects.get(i)
                        .idlePercent
                        .add(100.0 * (cpuNanos(process) - cpuNanos[i]) / (System.nanoTime() - nanos[i]));
                subjects.get(i).megabytes.add(ProcessUsage.residentBytes(process.pid()) / 1e6);
            }
        } finally {
            processes.forEach(process -> process.destroyForcibly().onExit().join());
            directory.close();
        }
    }

    /** Runs the node once to create an archive for class data sharing, and returns a subject that uses the archive. */
    private Subject withClassArchive(String store, Path directory) throws IOException, InterruptedException {
        Path archive = directory.resolve(store + ".jsa");
        Process training = start(
                new Subject(store, store, false, "-XX:ArchiveClassesAtExit=" + archive), directory.resolve(store));
        training.getOutputStream().close();
        training.getInputStream().transferTo(OutputStream.nullOutputStream());
        if (training.waitFor() != 0 || !Files.exists(archive)) {
            throw new IllegalStateException("the JVM wrote no class archive for " + store + "; use a HotSpot JVM");
        }
        String title = store.equals(FootprintMain.HAZELCAST) ? "Hazelcast" : "Elastickv, " + store;
        return new Subject(title + ", class archive", store, false, "-Xshare:on", "-XX:SharedArchiveFile=" + archive);
    }

    /** Starts a node, and waits until its first put has returned. */
    private Process start(Subject subject, Path directory) {
        String classPath = release.classPath(subject.ofRelease);
        List<String> command =
                ChildJvm.command(subject.jvmOptions, classPath, FootprintMain.class, subject.store, directory);
        ChildJvm child = ChildJvm.start(subject.title, command, Redirect.INHERIT);
        child.ask("written");
        return child.process();
    }

    private static long cpuNanos(Process process) {
        return process.info().totalCpuDuration().orElseThrow().toNanos();
    }
}
