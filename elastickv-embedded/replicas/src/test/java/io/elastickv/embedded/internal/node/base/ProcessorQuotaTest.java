package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link ProcessorQuota} with copies of the control group files that Linux provides. */
final class ProcessorQuotaTest {

    @TempDir
    Path directory;

    private double quota(String membership) throws IOException {
        return new ProcessorQuota(file("membership", membership), directory).processors();
    }

    private Path file(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text + "\n");
    }

    @Test
    void versionOneHasAQuotaForEachPeriod() throws IOException {
        file("cpu/nodes/n1/cpu.cfs_quota_us", "6000");
        file("cpu/nodes/n1/cpu.cfs_period_us", "50000");
        file("cpu/cpu.cfs_quota_us", "-1");
        file("cpu/cpu.cfs_period_us", "100000");
        assertThat(quota("5:memory:/nodes/n1\n4:cpu,cpuacct:/nodes/n1\n0::/")).isEqualTo(0.12);
        assertThat(quota("4:cpuacct,cpu:/")).isEqualTo(ProcessorQuota.NONE);
    }

    @Test
    void versionTwoHasBothInOneLine() throws IOException {
        file("app.slice/cpu.max", "150000 100000");
        file("free.slice/cpu.max", "max 100000");
        assertThat(quota("0::/app.slice")).isEqualTo(1.5);
        assertThat(quota("0::/free.slice")).isEqualTo(ProcessorQuota.NONE);
    }

    @Test
    void anUnreadableControlGroupMeansNoQuota() throws IOException {
        assertThat(quota("0::/elsewhere")).isEqualTo(ProcessorQuota.NONE);
        assertThat(quota("what is this")).isEqualTo(ProcessorQuota.NONE);
        assertThat(new ProcessorQuota(directory.resolve("missing"), directory).processors())
                .isEqualTo(ProcessorQuota.NONE);
    }
}
