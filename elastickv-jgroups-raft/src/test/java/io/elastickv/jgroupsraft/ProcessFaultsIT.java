package io.elastickv.jgroupsraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.KillAllRounds;
import io.elastickv.embedded.MixedFaults;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members in separate processes that are killed with SIGKILL, paused with SIGSTOP and partitioned. */
@Tag("ci")
final class ProcessFaultsIT {

    @TempDir
    Path directory;

    /**
     * {@code -Delastickv.chaos.seconds} sets the duration of the random faults, {@code -Delastickv.chaos.nodes} the
     * number of members, and {@code -Delastickv.chaos.seed} the seed.
     */
    @Test
    @Tag("netns")
    void killsPausesAndPartitionsGiveALinearizableHistory() {
        int seconds = Integer.getInteger("elastickv.chaos.seconds", 5);
        long succeeded = MixedFaults.run(
                directory,
                Integer.getInteger("elastickv.chaos.nodes", 3),
                Duration.ofSeconds(seconds),
                Long.getLong("elastickv.chaos.seed", System.nanoTime()));

        assertThat(succeeded).as("successful operations").isGreaterThan(500 + 20L * seconds);
        assertThatAllNodesUsedThisEngine();
    }

    /** {@code -Delastickv.kill.rounds} sets the number of rounds. */
    @Test
    void killingAllNodesAtOnceLosesNoAcknowledgedWrite() {
        int rounds = Integer.getInteger("elastickv.kill.rounds", 2);
        int puts = new KillAllRounds(2_000, rounds, StorageEngine.OFF_HEAP, "256m", 0, 50_000).run(directory);

        assertThat(puts).as("acknowledged puts").isGreaterThan(100 * rounds);
        assertThatAllNodesUsedThisEngine();
    }

    private void assertThatAllNodesUsedThisEngine() {
        for (String node : List.of("p0", "p1", "p2")) {
            assertThat(directory.resolve(node).resolve("node")).content().contains("elastickv-jgroups-raft-node");
        }
    }
}
