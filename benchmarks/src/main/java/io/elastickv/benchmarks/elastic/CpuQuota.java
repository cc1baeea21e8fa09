package io.elastickv.benchmarks.elastic;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits each of several processes to its own share of a processor, using Linux control groups. One process can then be
 * saturated while the others are idle, as on separate machines. Requires root. Close this object only after the
 * processes have exited.
 *
 * <p>All control groups have a high scheduling weight, so that other work on the machine does not keep a node from
 * using its quota. The benchmark's own process, which generates the load, gets a control group with the same weight but
 * without a quota.
 */
final class CpuQuota implements AutoCloseable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    private final int percent;
    private final int periodMillis;
    private final boolean unified = Files.exists(ROOT.resolve("cgroup.controllers"));
    private final Path hierarchy = unified ? ROOT : ROOT.resolve("cpu");
    private final long ownPid = ProcessHandle.current().pid();
    private final Map<Long, Group> groups = new HashMap<>();
    private Path originalGroup = hierarchy;

    /** A control group, with its counters at the time of the previous call of {@link #takeSaturation}. */
    private static final class Group {
        final Path directory;
        boolean limited;
        long periods;
        long throttled;

        Group(Path directory) {
            this.directory = directory;
        }

        void write(String file, Object value) throws IOException {
            Files.writeString(directory.resolve(file), value.toString());
        }

        long takeSaturationPercent() throws IOException {
            long earlierPeriods = periods;
            long earlierThrottled = throttled;
            for (String line : Files.readAllLines(directory.resolve("cpu.stat"))) {
                String[] fields = line.split(" ", 2);
                if (fields[0].equals("nr_periods")) {
                    periods = Long.parseLong(fields[1]);
                } else if (fields[0].equals("nr_throttled")) {
                    throttled = Long.parseLong(fields[1]);
                }
            }
            return 100 * (throttled - earlierThrottled) / Math.max(1, periods - earlierPeriods);
        }
    }

    private interface GroupAction {
        void apply(Group group) throws IOException;
    }

    /**
     * Creates a quota that lets each process use a processor for {@code percent} percent of every {@code periodMillis}
     * milliseconds. If {@code percent} is 0, there is no limit, and the methods do nothing.
     */
    CpuQuota(int percent, int periodMillis) {
        this.percent = percent;
        this.periodMillis = periodMillis;
    }

    /** Puts a process into its own group, which has no limit yet. */
    void add(long pid) {
        forEachGroup(List.of(ownPid, pid), group -> {});
    }

    /** Applies the quota to each of the given processes that does not have it yet. */
    void limit(List<Long> pids) {
        long periodMicros = 1_000L * periodMillis;
        long quotaMicros = periodMicros * percent / 100;
        forEachGroup(pids, group -> {
            if (group.limited) {
                return;
            }
            if (unified) {
                group.write("cpu.max", quotaMicros + " " + periodMicros);
            } else {
                group.write("cpu.cfs_period_us", periodMicros);
                group.write("cpu.cfs_quota_us", quotaMicros);
            }
            group.limited = true;
        });
    }

    /**
     * Returns, for each process, the percentage of quota periods in which the process used up its CPU quota. Only the
     * periods since the previous call count.
     */
    List<Long> takeSaturation(List<Long> pids) {
        List<Long> percentages = new ArrayList<>();
        forEachGroup(pids, group -> percentages.add(group.takeSaturationPercent()));
        return percentages;
    }

    /** Prints the result of {@link #takeSaturation}. Low figures mean that the nodes were not the bottleneck. */
    void printSaturation(List<Long> pids) {
        if (percent != 0) {
            System.out.println("  percentage of periods in which each node used up its quota: " + takeSaturation(pids));
        }
    }

    private void forEachGroup(List<Long> pids, GroupAction action) {
        if (percent == 0) {
            return;
        }
        try {
            for (long pid : pids) {
                Group group = groups.get(pid);
                action.apply(group != null ? group : createGroup(pid));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("--quota needs Linux, root and the cpu controller in " + ROOT, e);
        }
    }

    private Group createGroup(long pid) throws IOException {
        if (pid == ownPid) {
            originalGroup = currentGroup();
        }
        Group group = new Group(Files.createDirectories(hierarchy.resolve("elastickv-" + pid)));
        groups.put(pid, group);
        // Both values are about 20 times the default.
        group.write(unified ? "cpu.weight" : "cpu.shares", unified ? 2_000 : 20_000);
        group.write("cgroup.procs", pid);
        return group;
    }

    /** Returns the group of this process. In a container, that group may be mounted as the root of the hierarchy. */
    private Path currentGroup() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] fields = line.split(":", 3);
            Path group = Path.of(hierarchy + fields[2]);
            if (List.of(fields[1].split(",")).contains(unified ? "" : "cpu") && Files.isDirectory(group)) {
                return group;
            }
        }
        return hierarchy;
    }

    @Override
    public void close() throws IOException {
        if (groups.containsKey(ownPid)) {
            new Group(originalGroup).write("cgroup.procs", ownPid);
        }
        for (Group group : groups.values()) {
            Files.delete(group.directory);
        }
    }
}
