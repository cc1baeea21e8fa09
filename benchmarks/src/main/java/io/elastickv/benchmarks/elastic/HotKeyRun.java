package io.elastickv.benchmarks.elastic;

import static io.elastickv.benchmarks.elastic.ElasticSetup.TIMEOUT;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Workload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/** Measures the gets of one key on five nodes, first without and then with hot-key relief. */
record HotKeyRun(ElasticSetup setup, Duration settling) {

    /** Returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 5, setup)) {
            cluster.client().admin().setAutomation(Automation.OFF, TIMEOUT);
            setup.warm(cluster);
            Bytes key = Workload.key(0);
            cluster.client().store().put(key, Workload.value(0, 100));
            setup.quota().limit(cluster.pids());
            AsyncKeyValueStore store = cluster.client().asyncStore();
            ClosedLoop loop = new ClosedLoop(index -> store.get(key), setup.outstanding());
            loop.measure();
            ElasticWatch watch = new ElasticWatch(cluster.client().cluster(), loop);

            double before = measure("without relief", cluster, watch, loop);
            cluster.client().admin().setAutomation(Automation.ALL, TIMEOUT);
            double after = measure("with relief", cluster, watch, loop);

            System.out.printf(Locale.ROOT, "hot-key: %.2f times the gets without relief%n", after / before);
            watch.printReasonsForInaction();
            new OperationSummary(watch.operations()).printEach();
            return loop.stopAndCountFailed();
        }
    }

    private double measure(String phase, ElasticProcesses cluster, ElasticWatch watch, ClosedLoop loop)
            throws InterruptedException {
        Thread.sleep(settling.toMillis());
        NodeCpu cpu = new NodeCpu(cluster, loop);
        double perSecond = watch.measure(phase, setup.window()).perSecond();
        cpu.print(phase);
        return perSecond;
    }
}
