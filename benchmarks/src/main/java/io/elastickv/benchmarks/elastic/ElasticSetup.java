package io.elastickv.benchmarks.elastic;

import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.LoadSpreading;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * The settings and the first steps that the scenarios with a CPU quota have in common.
 *
 * @param outstanding the number of operations in flight
 * @param warming how long the load runs before the quota applies
 * @param window how long a phase is measured
 * @param plot receives the timelines that the scenario wants to be plotted
 * @param classPath the class path of the members
 */
record ElasticSetup(
        LoadSpreading spreading,
        CpuQuota quota,
        int outstanding,
        Duration warming,
        Duration window,
        Consumer<Timeline> plot,
        String classPath) {

    /** The number of keys that receive load at the same time. */
    static final int KEYS = 20_000;

    /** The timeout of administrative requests. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Starts half puts and half gets, spread evenly over all slots. */
    static ClosedLoop uniformLoad(ElasticProcesses cluster, int outstanding) {
        ElasticLoad load = new ElasticLoad(cluster.client(), Workload.keys(KEYS), ElasticLoad.uniform(KEYS));
        return new ClosedLoop(load::start, outstanding);
    }

    /**
     * Sends load to all shards, so that every node JIT-compiles the code that a leader runs. This matches production,
     * where a hot spot hits nodes that have been leaders for a long time.
     */
    void warm(ElasticProcesses cluster) throws InterruptedException {
        ClosedLoop loop = uniformLoad(cluster, outstanding);
        Thread.sleep(warming.toMillis());
        if (loop.stopAndCountFailed() > 0) {
            throw new IllegalStateException("operations failed before anything was measured: " + loop.failures());
        }
    }
}
