package io.elastickv.benchmarks.elastic;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.samples.LocalCluster;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Measures one counter, queue or lock that the application threads of all nodes use. The load runs in the nodes'
 * processes, and thus within their quotas.
 *
 * @param load the number of operations in flight on all nodes together
 * @param warming the time of load before the quota applies
 * @param window the duration of each measurement, and of the load before the first measurement
 */
record HotObjectRun(Kind kind, int nodes, int load, CpuQuota quota, Duration warming, Duration window, int rounds) {
    private static final String NAME = "hot";
    private static final Bytes KEY = Bytes.utf8("counter:hot");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The optimizing compiler would use up the quota. */
    private static final List<String> JVM_OPTIONS = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    /** The object, and the unit of its rate. */
    enum Kind {
        COUNTER("increments"),
        QUEUE("messages"),
        LOCK("grants");

        private final String unit;

        Kind(String unit) {
            this.unit = unit;
        }
    }

    /**
     * Returns the median rate per second.
     *
     * @throws IllegalStateException if an operation fails, or if the object's final state is wrong
     */
    double measure(Path directory, String build, String classPath) throws InterruptedException {
        AtomicInteger started = new AtomicInteger();
        try (LocalCluster<ChildJvm> cluster =
                new LocalCluster<>(directory, member -> start(member, started.getAndIncrement(), classPath))) {
            cluster.form(nodes, child -> child.ask("succeeded"));
            ChildJvm first = cluster.nodes().get(0);
            List<Long> pids =
                    cluster.nodes().stream().map(child -> child.process().pid()).toList();
            pids.forEach(quota::add);
            Thread.sleep(warming.toMillis());
            quota.limit(pids);
            Thread.sleep(window.toMillis());
            quota.takeSaturation(pids);

            Samples rates = new Samples();
            for (int round = 0; round < rounds; round++) {
                long before = total(cluster, "succeeded");
                long startNanos = System.nanoTime();
                Thread.sleep(window.toMillis());
                rates.add((total(cluster, "succeeded") - before) * 1e9 / (System.nanoTime() - startNanos));
            }
            System.out.printf(Locale.ROOT, "%s: %s %s per second%n", build, rates, kind.unit);
            quota.printSaturation(pids);

            long failed = total(cluster, "stop");
            long expected = kind == Kind.COUNTER ? total(cluster, "succeeded") : 0;
            long excess = Long.parseLong(first.ask("state")) - expected;
            if (failed != 0 || excess != 0) {
                throw new IllegalStateException(failed + " operations failed, and the final state is off by " + excess);
            }
            return rates.median();
        }
    }

    private ChildJvm start(LocalCluster.Member member, int index, String classPath) {
        int share = Math.max(1, (load + index) / nodes);
        return ChildJvm.start(
                "node " + member.name(),
                ChildJvm.command(JVM_OPTIONS, classPath, HotObjectRun.class, member.toArgument(), kind, share),
                Redirect.INHERIT);
    }

    private static long total(LocalCluster<ChildJvm> cluster, String request) {
        cluster.nodes().forEach(child -> child.send(request));
        return cluster.nodes().stream()
                .mapToLong(child -> Long.parseLong(child.receive()))
                .sum();
    }

    /** Runs one node with its load. The arguments are the member, the kind and the number of operations in flight. */
    public static void main(String[] args) {
        ChildJvm.serve(() -> {
            ElastickvNode node = LocalCluster.Member.parse(args[0])
                    .builder()
                    .shards(8)
                    .eventLoops(1)
                    .requestTimeout(TIMEOUT)
                    .start();
            node.awaitReady(Duration.ofMinutes(2));
            Kind kind = Kind.valueOf(args[1]);
            ClosedLoop loop = new ClosedLoop(operation(kind, node), Integer.parseInt(args[2]));
            return request -> switch (request[0]) {
                case "stop" -> loop.stopAndCountFailed();
                case "state" -> state(kind, node);
                default -> loop.succeeded();
            };
        });
    }

    private static ClosedLoop.Operation operation(Kind kind, ElastickvNode node) {
        return switch (kind) {
            case COUNTER -> index -> node.asyncStore().increment(KEY, 1);
            case QUEUE -> {
                DistributedQueue<Bytes> queue = node.queue(NAME, Codecs.bytes());
                Bytes message = Workload.value(0, 100);
                yield index -> Workload.moveMessage(queue, message);
            }
            case LOCK -> {
                DistributedSemaphore lock = node.coordination().semaphore(NAME, 1);
                yield index -> lock.acquireAsync().thenCompose(Grant::closeAsync);
            }
        };
    }

    /** Returns the counter's value, the number of messages in the queue, or 1 if the lock is still held. */
    private static long state(Kind kind, ElastickvNode node) throws InterruptedException {
        return switch (kind) {
            case COUNTER -> node.store().increment(KEY, 0);
            case QUEUE -> node.queue(NAME, Codecs.bytes()).counts().size();
            case LOCK ->
                node.coordination().semaphore(NAME, 1).tryAcquire(Duration.ZERO).isPresent() ? 0 : 1;
        };
    }
}
