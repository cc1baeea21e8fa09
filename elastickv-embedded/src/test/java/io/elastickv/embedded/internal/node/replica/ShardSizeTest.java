package io.elastickv.embedded.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.core.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the size that a replica reports for its shard. */
final class ShardSizeTest {

    private static ReplicaStatus status(List<Snapshot> checkpoints, long bytesSince) {
        return new ReplicaStatus(
                Role.LEADER, 1, "n1", 9, 9, 9, false, Configuration.EMPTY, 1, checkpoints, bytesSince, false, false);
    }

    @Test
    void dataThatWasSplitOffIsExcludedBeforeTheNextCheckpoint() {
        ReplicaStatus status =
                status(List.of(new Snapshot(8, 1, 8_000, 1_000, 3), new Snapshot(5, 1, 5_000, 900, 3)), 2_000);
        assertThat(ShardHost.sizeBytes(status, 1_000, 4)).isEqualTo(10_000);
        assertThat(ShardHost.sizeBytes(status, 1_200, 4)).isEqualTo(10_000);
        assertThat(ShardHost.sizeBytes(status, 500, 4)).isEqualTo(5_000);
        assertThat(ShardHost.sizeBytes(status, 500, 3))
                .as("keys that were deleted")
                .isEqualTo(10_000);
        assertThat(ShardHost.sizeBytes(status, 0, 4)).isZero();
        assertThat(ShardHost.sizeBytes(status(List.of(), 2_000), 10, 4)).isEqualTo(2_000);
    }
}
