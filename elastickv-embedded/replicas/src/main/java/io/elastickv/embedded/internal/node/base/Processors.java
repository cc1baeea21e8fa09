package io.elastickv.embedded.internal.node.base;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** Reads processor usage from the JVM. Thread-safe. */
final class Processors {

    /**
     * How long a measurement of the CPU load is reused by all nodes in this process.
     *
     * <p>The nodes must share one measurement, because the JVM reports the load since the previous query by any caller.
     * If each node queried the JVM, one node's query would shorten the period that the next node measures.
     */
    private static final long SHARED_NANOS = 800_000_000;

    private static final ProcessorQuota QUOTA = new ProcessorQuota();

    private static long askedNanos = System.nanoTime() - SHARED_NANOS;
    /** A small runtime image may lack the module that measures the processor time. */
    private static final boolean HAS_FIGURES =
            ModuleLayer.boot().findModule("jdk.management").isPresent();

    private static long hadNanos = -1;
    private static double answer = -1;

    private Processors() {}

    /**
     * Returns the fraction of the available processors that is in use by any process, from 0 to 1. Under a CPU quota,
     * returns the used fraction of the quota. Returns a negative number if the usage is unknown.
     */
    static synchronized double inUse() {
        long nowNanos = System.nanoTime();
        if (nowNanos - askedNanos >= SHARED_NANOS) {
            answer = HAS_FIGURES && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                    ? inUse(system, nowNanos - askedNanos)
                    : -1;
            askedNanos = nowNanos;
        }
        return answer;
    }

    private static double inUse(OperatingSystemMXBean system, long elapsedNanos) {

        double quota = QUOTA.processors();
        long before = hadNanos;
        hadNanos = system.getProcessCpuTime();
        return before < 0 || quota >= system.getAvailableProcessors()
                ? system.getCpuLoad()
                : Math.min(1, (hadNanos - before) / (quota * elapsedNanos));
    }
}
