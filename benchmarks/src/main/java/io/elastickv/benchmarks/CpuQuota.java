package io.elastickv.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives each of some processes a part of a processor of its own, by Linux's control groups: then one can be saturated
 * while others are idle, as machines are. Needs root. To be closed after the processes have ended.
 */
final class CpuQuota implements AutoCloseable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    private final int percent;
    private final int periodMillis;
    private final boolean unified = Files.exists(ROOT.resolve("cgroup.controllers"));
    private final List<Path> groups = new ArrayList<>();

    /** {@code percent} of each period; 0 for no limit. */
    CpuQuota(int percent, int periodMillis) {
        this.percent = percent;
        this.periodMillis = periodMillis;
    }

    /** Limits these from now on. */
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
