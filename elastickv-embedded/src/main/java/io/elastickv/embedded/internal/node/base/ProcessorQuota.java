package io.elastickv.embedded.internal.node.base;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * The quota of processor time that Linux gives this process, if any. The JVM knows it only if it was started in the
 * control group that has it, not if it was put there later, as service managers and operators do.
 */
final class ProcessorQuota {

    static final double NONE = Double.POSITIVE_INFINITY;

    private final Path membership;
    private final Path groups;

    ProcessorQuota() {
        this(Path.of("/proc/self/cgroup"), Path.of("/sys/fs/cgroup"));
    }

    /**
     * @param membership says in which groups the process is
     * @param groups where they are
     */
    ProcessorQuota(Path membership, Path groups) {
        this.membership = membership;
        this.groups = groups;
    }

    /** So many processors, or part of one, as of now; {@link #NONE} if there is no quota, or none that can be seen. */
    double processors() {
        try {
            for (String line : Files.readAllLines(membership)) {
                // hierarchy:controllers:path, without controllers in version 2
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
            // Another system, or a container that does not show its group: the JVM has found out what there is to know.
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
