package io.elastickv.benchmarks.measure;

import com.sun.management.OperatingSystemMXBean;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import javax.management.JMException;
import javax.management.ObjectName;

/** Reports elapsed time, and the CPU and memory usage of this process. */
public final class ProcessUsage {

    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    private ProcessUsage() {}

    /** Returns the CPU time of all threads in nanoseconds. */
    public static long cpuNanos() {
        return SYSTEM.getProcessCpuTime();
    }

    /** Returns the seconds that have elapsed since a reading of {@link System#nanoTime}. */
    public static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    /** Returns the resident memory of a process, or -1 if the system is not Linux. */
    public static long residentBytes(long pid) {
        return Memory.status(Long.toString(pid), "VmRSS:");
    }

    /** Prints the JDK and the processors, with the machine's recent CPU utilization from 0 to 1. */
    public static void printMachine() {
        System.out.printf(
                Locale.ROOT,
                "JDK %s, %d processors, machine load %.2f at the start%n",
                Runtime.version(),
                Runtime.getRuntime().availableProcessors(),
                SYSTEM.getCpuLoad());
    }

    /**
     * Releases unused native memory to the operating system. Without this step, a later measurement could reuse memory
     * that earlier work has freed, and the resident memory would not grow. Does nothing if the JVM lacks the diagnostic
     * command.
     */
    public static void trimNativeHeap() {
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "systemTrimNativeHeap",
                            new Object[0],
                            new String[0]);
        } catch (JMException e) {
            System.err.println("this JVM cannot trim its native heap, so the memory figures may be too low: " + e);
        }
    }

    /**
     * The memory usage of the process in bytes.
     *
     * @param heapUsed the size of the live objects, measured directly after a garbage collection
     * @param heapCommitted the committed heap, of which only the pages that have been used are resident
     * @param resident VmRSS, or -1 if the system does not report it
     * @param anonymous the resident memory that is not a mapped file (RssAnon plus RssShmem), or -1 if the system does
     *     not report it
     */
    public record Memory(long heapUsed, long heapCommitted, long resident, long anonymous) {

        /** Runs the garbage collector and then measures the memory usage. */
        public static Memory now() {
            // Collect twice, because objects that have cleaners are freed only by the second collection.
            System.gc();
            System.gc();
            MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
            long anonymous = status("self", "RssAnon:");
            long shared = status("self", "RssShmem:");
            return new Memory(
                    heap.getUsed(),
                    heap.getCommitted(),
                    status("self", "VmRSS:"),
                    anonymous < 0 ? -1 : anonymous + Math.max(0, shared));
        }

        /**
         * Returns the growth of the live heap, plus the growth of the resident memory for off-heap storage. Returns NaN
         * for off-heap storage if the resident memory is unknown.
         */
        public double growth(Memory earlier, StorageEngine engine) {
            double heap = (double) heapUsed - earlier.heapUsed;
            double residentGrowth = anonymous < 0 ? Double.NaN : anonymous - earlier.anonymous;
            return engine == StorageEngine.HEAP ? heap : heap + residentGrowth;
        }

        private static long status(String process, String field) {
            try {
                for (String line : Files.readAllLines(Path.of("/proc", process, "status"))) {
                    if (line.startsWith(field)) {
                        String kibibytes = line.substring(field.length()).replace("kB", "");
                        return Long.parseLong(kibibytes.strip()) * 1024;
                    }
                }
            } catch (IOException e) {
                // This system is not Linux.
            }
            return -1;
        }
    }
}
