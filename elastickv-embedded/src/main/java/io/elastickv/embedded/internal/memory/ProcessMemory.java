package io.elastickv.embedded.internal.memory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** What Linux lets this process use, and what it uses. Elsewhere nothing is known. */
public final class ProcessMemory {
    static final long UNLIMITED = Long.MAX_VALUE;

    private final Path root;
    private volatile long lastUsedBytes;

    /** @param root where {@code proc} and {@code sys} are */
    public ProcessMemory(Path root) {
        this.root = root;
    }

    /**
     * The least of the machine's memory and the limits of the control groups that the process is in, of version 1 or 2.
     */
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

    /** Up to the top, which is where a container sees its own group. */
    private long least(String hierarchy, String group, String file) {
        Path top = root.resolve(hierarchy);
        return Stream.iterate(top.resolve("./" + group), at -> at != null && at.startsWith(top), Path::getParent)
                .flatMap(at -> lines(at.resolve(file)).stream())
                .filter(line -> line.matches("\\d{1,18}"))
                .mapToLong(Long::parseLong)
                .min()
                .orElse(UNLIMITED);
    }

    /** What is resident and no cache of files; 0 if that is not known. */
    public long usedBytes() {
        // The file cannot be read while the process lacks descriptors, and a full node must not look empty then.
        kilobytes("proc/self/status", "RssAnon:").ifPresent(bytes -> lastUsedBytes = bytes);
        return lastUsedBytes;
    }

    private OptionalLong kilobytes(String file, String field) {
        return lines(root.resolve(file)).stream()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                .findFirst();
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            return List.of(); // another system, or a group without a limit
        }
    }
}
