package io.elastickv.embedded.internal.node.base;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * Reads the CPU quota of this process from the process's Linux control group (cgroup). The JVM knows the quota only if
 * the JVM was started inside the cgroup. If a service manager or an operator moves the process into the cgroup later,
 * the JVM does not notice.
 */
final class ProcessorQuota {

    static final double NONE = Double.POSITIVE_INFINITY;

    private final Path membership;
    private final Path groups;

    ProcessorQuota() {
        this(Path.of("/proc/self/cgroup"), Path.of("/sys/fs/cgroup"));
    }

    /**
     * Creates a reader for the given files.
     *
     * @param membership the file that lists the control groups of the process
     * @param groups the root directory of the control groups
     */
    ProcessorQuota(Path membership, Path groups) {
        this.membership = membership;
        this.groups = groups;
    }

    /**
     * Returns the current quota as a number of processors, which may be fractional. Returns {@link #NONE} if there is
     * no quota or it cannot be read.
     */
    double processors() {
        try {
            for (String line : Files.readAllLines(membership)) {
                // A line is hierarchy:controllers:path. The controllers are empty in cgroup v2.
                String[] fields = line.split(":", 3);
                if (fields.length < 3) {
                    continue;
                }
                String path = fields[2].substring(1);
                if (Arrays.asList(fields[1].split(",", -1)).contains("cpu")) {
                    Path group = groups.resolve("cpu").resolve(path);
                    return quota(first(group.resolve("cpu.cfs_quota_us")), first(group.resolve("cpu.cfs_period_us")));
                }
                Path unified = groups.resolve(path).resolve("cpu.max");
                if (fields[1].isEmpty() && Files.exists(unified)) {
                    String[] max = first(unified).split(" ", -1);
                    return max[0].equals("max") ? NONE : quota(max[0], max[1]);
                }
            }
        } catch (IOException | RuntimeException e) {
            // Either the operating system is not Linux, or the container hides its control group. Rely on the CPU limit
            // that the JVM detected.
            return NONE;
        }
        return NONE;
    }

    private static String first(Path file) throws IOException {
        List<String> lines = Files.readAllLines(file);
        return lines.get(0).trim();
    }

    private static double quota(String quota, String period) {
        double nanos = Double.parseDouble(quota);
        return nanos <= 0 ? NONE : nanos / Double.parseDouble(period);
    }
}
