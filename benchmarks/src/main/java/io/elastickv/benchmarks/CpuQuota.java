package io.elastickv.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits each of several processes to its own share of a processor, using Linux control groups. One process can then be
 * saturated while the others are idle, as on separate machines. Requires root. Close this object only after the
 * processes have exited.
 */
final class CpuQuota implements AutoCloseable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    private final int percent;
    private final int periodMillis;
    private final boolean unified = Files.exists(ROOT.resolve("cgroup.controllers"));
    private final List<Path> groups = new ArrayList<>();

    /**
     * Creates a quota that lets each process use a processor for {@code percent} percent of every {@code periodMillis}
     * milliseconds. If {@code percent} is 0, there is no limit.
     */
    CpuQuota(int percent, int periodMillis) {
        this.percent = percent;
        this.periodMillis = periodMillis;
    }

    /** Applies the quota to each of the given processes. */
    void limit(List<Long> pids) {
        if (percent == 0) {
            return;
        }
        long periodMicros = 1_000L * periodMillis;
        long quotaMicros = periodMicros * percent / 100;
        try {
            for (long pid : pids) {
                Path group = Files.createDirectory((unified ? ROOT : ROOT.resolve("cpu")).resolve("elastickv-" + pid));
                groups.add(group);
                if (unified) {
                    Files.writeString(group.resolve("cpu.max"), quotaMicros + " " + periodMicros);
                } else {
                    Files.writeString(group.resolve("cpu.cfs_period_us"), Long.toString(periodMicros));
                    Files.writeString(group.resolve("cpu.cfs_quota_us"), Long.toString(quotaMicros));
                }
                Files.writeString(group.resolve("cgroup.procs"), Long.toString(pid));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("--quota needs Linux, root and the cpu controller in " + ROOT, e);
        }
    }

    @Override
    public void close() throws IOException {
        for (Path group : groups) {
            Files.delete(group);
        }
    }
}
