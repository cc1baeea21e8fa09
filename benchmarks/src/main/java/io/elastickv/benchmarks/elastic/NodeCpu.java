package io.elastickv.benchmarks.elastic;

import io.elastickv.benchmarks.measure.CpuClock;
import io.elastickv.benchmarks.measure.CpuClock.ThreadTime;
import io.elastickv.benchmarks.measure.Load;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures the CPU time of each node process by kind of thread, starting when this object is created. */
final class NodeCpu {

    /** The kinds of threads. Linux cuts thread names to 15 characters, as in {@code elastickv-n1-lo}. */
    enum Kind {
        LOOP("loop+log", "elastickv-n\\d-lo"),
        JIT("JIT", "C\\d CompilerThre"),
        GC("GC", "VM Thread|GC .*"),
        PLACEMENT("placement", "elastickv-n\\d-(pl|dr)"),
        /** The threads for checkpoints, snapshots and storage upkeep. */
        STORAGE("storage", "elastickv-n\\d-(ba|se|sp|up|re)"),
        /** All remaining threads, and all threads that ended during the measurement. */
        OTHER("other", ".*");

        private final String label;
        private final Pattern names;

        Kind(String label, String names) {
            this.label = label;
            this.names = Pattern.compile(names);
        }

        static Kind of(String threadName) {
            return Stream.of(values())
                    .filter(kind -> kind.names.matcher(threadName).matches())
                    .findFirst()
                    .orElse(OTHER);
        }
    }

    /** The CPU time that a process and each of its running threads have used so far. */
    record Reading(long processNanos, Map<Path, ThreadTime> threads) {

        static Reading of(long pid) {
            Duration total = ProcessHandle.of(pid)
                    .flatMap(process -> process.info().totalCpuDuration())
                    .orElse(Duration.ZERO);
            return new Reading(total.toNanos(), CpuClock.threadTimes(Path.of("/proc/" + pid + "/task")));
        }

        /** Returns the CPU nanoseconds that each kind of thread has used since an earlier reading. */
        Map<Kind, Long> since(Reading earlier) {
            Map<Kind, Long> nanos = new EnumMap<>(Kind.class);
            threads.forEach((path, thread) -> {
                ThreadTime start = earlier.threads.get(path);
                nanos.merge(Kind.of(thread.name()), thread.nanos() - (start == null ? 0 : start.nanos()), Long::sum);
            });
            // The process's time advances in steps of 10 ms, so it can be less than the sum over the threads.
            nanos.merge(Kind.OTHER, Math.max(0, processNanos - earlier.processNanos - sum(nanos)), Long::sum);
            return nanos;
        }
    }

    private final List<String> nodes;
    private final Map<Long, Reading> atStart = new LinkedHashMap<>();
    private final Load load;
    private final long requestsAtStart;
    private final long startNanos = System.nanoTime();

    NodeCpu(ElasticProcesses cluster, Load load) {
        this.nodes = cluster.running();
        this.load = load;
        this.requestsAtStart = load.succeeded();
        cluster.pids().forEach(pid -> atStart.put(pid, Reading.of(pid)));
    }

    /** Prints one line per node and one line for the cluster. Prints nothing on systems other than Linux. */
    void print(String phase) {
        if (atStart.values().stream().anyMatch(reading -> reading.threads.isEmpty())) {
            return;
        }
        long elapsedNanos = System.nanoTime() - startNanos;
        long requests = load.succeeded() - requestsAtStart;
        long clusterNanos = 0;
        int node = 0;
        for (Map.Entry<Long, Reading> start : atStart.entrySet()) {
            Map<Kind, Long> nanos = Reading.of(start.getKey()).since(start.getValue());
            clusterNanos += sum(nanos);
            System.out.printf("  CPU %s, %s: %s%n", phase, nodes.get(node++), describe(nanos, elapsedNanos));
        }
        System.out.printf(
                Locale.ROOT, "  CPU %s, cluster: %.1f us per request%n", phase, clusterNanos / 1e3 / requests);
    }

    /** Formats a node's usage of one processor, followed by the share of each kind of thread in that usage. */
    static String describe(Map<Kind, Long> nanos, long elapsedNanos) {
        long total = sum(nanos);
        StringJoiner shares = new StringJoiner(", ");
        for (Kind kind : Kind.values()) {
            shares.add(kind.label + " " + Math.round(100.0 * nanos.getOrDefault(kind, 0L) / total) + "%");
        }
        return String.format(Locale.ROOT, "%4.1f%% of a processor (%s)", 100.0 * total / elapsedNanos, shares);
    }

    private static long sum(Map<Kind, Long> nanos) {
        return nanos.values().stream().mapToLong(Long::longValue).sum();
    }
}
