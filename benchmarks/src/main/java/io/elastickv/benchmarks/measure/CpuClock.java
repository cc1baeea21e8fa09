package io.elastickv.benchmarks.measure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the CPU time that this process has used since the clock was created. The time includes garbage collection.
 * On Linux it excludes the JIT compiler, whose fixed cost would make a short measurement look expensive.
 */
public final class CpuClock {

    private static final Path THREADS = Path.of("/proc/self/task");

    /** The largest error of the process's CPU time, whose user and system parts both advance in steps of 10 ms. */
    private static final long PROCESS_ERROR_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The name of a thread, cut to 15 characters, and the CPU time that the thread has used. */
    public record ThreadTime(String name, long nanos) {
        boolean compiler() {
            return name.contains(" CompilerThre");
        }
    }

    private final Map<Path, ThreadTime> threadsAtStart = threadTimes(THREADS);
    private final long processAtStart = ProcessUsage.cpuNanos();

    public double elapsedMicros() {
        long process = ProcessUsage.cpuNanos() - processAtStart;
        if (threadsAtStart.isEmpty()) {
            return process / 1e3;
        }
        long compilers = 0;
        long others = 0;
        for (Map.Entry<Path, ThreadTime> thread : threadTimes(THREADS).entrySet()) {
            long nanos = nanosSinceStart(thread);
            if (thread.getValue().compiler()) {
                compilers += nanos;
            } else {
                others += nanos;
            }
        }
        // The sum of the threads' CPU times is exact, but misses threads that have ended. The CPU time of the process
        // is less exact, but includes the ended threads.
        return Math.max(others, process - compilers - PROCESS_ERROR_NANOS) / 1e3;
    }

    /**
     * Sleeps, and returns the CPU usage of this process during the sleep in percent of one processor. On Linux, the
     * usage excludes the JIT compiler and the cost of the measurement itself, which grows with the number of threads.
     */
    public static double percentWhileSleeping(Duration duration) throws InterruptedException {
        long startNanos = System.nanoTime();
        CpuClock clock = new CpuClock();
        TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        // Stop the timer before collecting the final CPU times. Collecting the CPU times of all threads is slow, and is
        // done both before and after the sleep. For any one thread, the two readings are one sleep plus one collection
        // apart, so the timer must include only one collection.
        long elapsedNanos = System.nanoTime() - startNanos;
        Map<Path, ThreadTime> atEnd = threadTimes(THREADS);
        if (atEnd.isEmpty()) {
            return clock.elapsedMicros() * 1e5 / elapsedNanos;
        }
        Path self = ownThread();
        long nanos = 0;
        for (Map.Entry<Path, ThreadTime> thread : atEnd.entrySet()) {
            if (!thread.getValue().compiler() && !thread.getKey().getFileName().equals(self.getFileName())) {
                nanos += clock.nanosSinceStart(thread);
            }
        }
        return 100.0 * nanos / elapsedNanos;
    }

    private static Path ownThread() {
        try {
            return Files.readSymbolicLink(Path.of("/proc/thread-self"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long nanosSinceStart(Map.Entry<Path, ThreadTime> thread) {
        ThreadTime start = threadsAtStart.get(thread.getKey());
        return thread.getValue().nanos() - (start == null ? 0 : start.nanos());
    }

    /** Returns the CPU time of each running thread, or an empty map if the system does not report these times. */
    public static Map<Path, ThreadTime> threadTimes(Path taskDirectory) {
        Map<Path, ThreadTime> times = new HashMap<>();
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(taskDirectory)) {
            for (Path thread : threads) {
                try {
                    String name = Files.readString(thread.resolve("comm")).strip();
                    String nanos = Files.readString(thread.resolve("schedstat")).split(" ")[0];
                    times.put(thread, new ThreadTime(name, Long.parseLong(nanos)));
                } catch (IOException e) {
                    // The thread has ended, or the kernel keeps no scheduler statistics.
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            // This system is not Linux, or the process has exited.
        }
        return times;
    }
}
