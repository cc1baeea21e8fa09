package io.elastickv.embedded.internal.memory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Reads the memory limit and the memory usage of this process on Linux. On other systems, both are unknown. */
public final class ProcessMemory {
    /** The limit that is reported if none is known. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    private final Path root;
    private volatile long lastUsedBytes;

    /**
     * Creates a reader.
     *
     * @param root the directory that contains {@code proc} and {@code sys}
     */
    public ProcessMemory(Path root) {
        this.root = root;
    }

    /** Returns the minimum of the machine's memory and the limits of the process's control groups (cgroup v1 or v2). */
    public long limitBytes() {
        long limit = kilobytes("proc/meminfo", "MemTotal:").orElse(UNLIMITED);
        for (String line : lines(root.resolve("proc/self/cgroup"))) {
            String[] fields = line.split(":", 3); // hierarchy:controllers:path
            if (fields.length == 3 && fields[1].isEmpty()) {
                limit = Math.min(limit, least("sys/fs/cgroup", fields[2], "memory.max"));
            } else if (fields.length == 3 && fields[1].contains("memory")) {
                limit = Math.min(limit, least("sys/fs/cgroup/memory", fields[2], "memory.limit_in_bytes"));
            }
        }
        return limit;
    }

    /**
     * Returns the smallest memory limit among a control group (cgroup) and its ancestors. The root of the cgroup
     * hierarchy is included, because inside a container the container's own cgroup appears as the root.
     */
    private long least(String hierarchy, String group, String file) {
        Path top = root.resolve(hierarchy);
        return Stream.iterate(top.resolve("./" + group), at -> at != null && at.startsWith(top), Path::getParent)
                .flatMap(at -> lines(at.resolve(file)).stream())
                .filter(line -> line.matches("\\d{1,18}"))
                .mapToLong(Long::parseLong)
                .min()
                .orElse(UNLIMITED);
    }

    /** Returns the process's resident memory without cached files, or 0 if the figure is unknown. */
    public long usedBytes() {
        // Keep the last value if the file cannot be read, which happens when the process runs out of file descriptors.
        // Otherwise a full node would appear empty.
        // ZGC keeps the heap in shared memory.
        kilobytes("proc/self/status", "RssAnon:", "RssShmem:").ifPresent(bytes -> lastUsedBytes = bytes);
        return lastUsedBytes;
    }

    /** Returns the sum of the given fields in bytes, or an empty result if the file has none of the fields. */
    private OptionalLong kilobytes(String file, String... fields) {
        return lines(root.resolve(file)).stream()
                .filter(line -> Stream.of(fields).anyMatch(line::startsWith))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                .reduce(Long::sum);
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            return List.of(); // The system is not Linux, or the control group has no limit.
        }
    }
}
