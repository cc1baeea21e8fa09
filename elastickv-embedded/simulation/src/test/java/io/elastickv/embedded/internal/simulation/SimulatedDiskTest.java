package io.elastickv.embedded.internal.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests which disk errors make the simulation expect that a node stops. */
class SimulatedDiskTest {
    private static final Path DIRECTORY = Path.of("/wal");

    private final SimulatedDisk disk = new SimulatedDisk(new SplittableRandom(1));

    @Test
    void anErrorInAnOptionalSpareFileIsNotRecorded() {
        try (NodeLog log =
                NodeLog.open(NodeLogOptions.of(DIRECTORY, "n1").withFiles(disk).withStepping())) {
            disk.setFull(true);
            log.shrink();
            log.stepWrites();

            assertThat(disk.errors).isPositive();
            assertThat(log.failure()).isNull();
            assertThat(disk.injectedError).isNull();
        }
    }

    @Test
    void anyOtherErrorIsRecorded() throws IOException {
        disk.createDirectories(DIRECTORY);
        try (NodeFile file = disk.openForWriting(DIRECTORY.resolve("0000000000000002.spare"))) {
            disk.setFull(true);

            assertThatIOException().isThrownBy(() -> file.write(ByteBuffer.allocate(1), 0));
            assertThat(disk.injectedError).isEqualTo("No space left on device");
        }
    }
}
