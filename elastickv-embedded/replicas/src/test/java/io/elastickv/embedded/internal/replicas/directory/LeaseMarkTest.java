package io.elastickv.embedded.internal.replicas.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.NodeFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LeaseMarkTest {
    @TempDir
    Path directory;

    private long sleptMillis;

    private void start(boolean leases) {
        Environment environment = new Environment() {
            @Override
            public void sleep(long millis) {
                sleptMillis += millis;
            }
        };
        LeaseMark.settle(environment, directory, NodeFiles.system(), leases, LeaseMark.LONGEST_LEASE_NANOS);
    }

    @ParameterizedTest
    @CsvSource({"false, false, 0", "false, true, 0", "true, false, 300", "true, true, 300"})
    void aStartWaitsOnlyIfThePreviousRunMayHaveGrantedLeases(boolean before, boolean now, long millis) {
        start(before);
        start(now);

        assertThat(sleptMillis).isEqualTo(millis);
        assertThat(Files.exists(directory.resolve(LeaseMark.FILE))).isEqualTo(now);
    }
}
