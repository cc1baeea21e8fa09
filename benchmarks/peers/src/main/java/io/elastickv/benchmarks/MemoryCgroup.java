package io.elastickv.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A memory cgroup (version 1) below the cgroup of this process. The limit includes the page cache and swap. */
final class MemoryCgroup {

    private final Path group;
    private final AtomicLong peakAnonymousBytes = new AtomicLong();

    MemoryCgroup(String name, long limitBytes) throws IOException {
        String own = Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .map(line -> line.split(":", 3))
                .filter(fields -> fields[1].equals("memory"))
                .findFirst()
                .orElseThrow(() -> new IOException("this benchmark needs the memory controller of cgroup v1"))[2];
        group = Files.createDirectory(Path.of(
                "/sys/fs/cgroup/memory",
                own,
                "elastickv-" + ProcessHandle.current().pid() + "-" + name));
        Files.writeString(group.resolve("memory.limit_in_bytes"), "" + limitBytes);
        Files.writeString(group.resolve("memory.swappiness"), "0");
        Path withSwap = group.resolve("memory.memsw.limit_in_bytes");
        if (Files.exists(withSwap)) {
            Files.writeString(withSwap, "" + limitBytes);
        }
    }

    /** Returns the prefix for a command that must be in this cgroup before it allocates any memory. */
    List<String> commandPrefix() {
        return List.of(
                "sh",
                "-c",
                "echo $$ > \"$0\" && exec \"$@\"",
                group.resolve("cgroup.procs").toString());
    }

    /** Samples the anonymous memory ten times per second until the process ends. The kernel records no such peak. */
    void watch(Process process) {
        Thread sampler = new Thread(() -> {
            try {
                while (process.isAlive()) {
                    peakAnonymousBytes.accumulateAndGet(read("memory.stat", "rss "), Math::max);
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
                }
            } catch (IOException e) {
                // The process has just ended, and the cgroup has been removed.
            }
        });
        sampler.setDaemon(true);
        sampler.start();
    }

    /** Removes the cgroup, which must have no processes, and returns a summary of its memory usage. */
    String remove() throws IOException {
        String summary = "peak anonymous memory " + (peakAnonymousBytes.get() >> 20) + " MiB, OOM kills "
                + read("memory.oom_control", "oom_kill ");
        Files.delete(group);
        return summary;
    }

    private long read(String file, String prefix) throws IOException {
        return Files.readAllLines(group.resolve(file)).stream()
                .filter(line -> line.startsWith(prefix))
                .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
                .sum();
    }
}
