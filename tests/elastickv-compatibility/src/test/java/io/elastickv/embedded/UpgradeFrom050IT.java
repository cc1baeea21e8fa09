package io.elastickv.embedded;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests rolling upgrades from release 0.5.0 to this version. */
@Timeout(480)
final class UpgradeFrom050IT {
    private static final ServicesUpgrade UPGRADE = new ServicesUpgrade("1845d72a", ClusterVersion.SIXTH);

    @TempDir
    Path directory;

    @Test
    @Tag("ci")
    void noCallFailsOnTheDefaultEngine() throws Exception {
        UPGRADE.onTheDefaultEngine(directory);
    }

    @Test
    @Tag("ci")
    void noCallFailsOnJGroupsRaft() throws Exception {
        UPGRADE.onJGroupsRaft(directory);
    }

    @Test
    @Tag("extended")
    void noCallFailsOnTheDiskStorage() throws Exception {
        UPGRADE.onTheDiskStorage(directory);
    }

    /** Old and new nodes grant each other read leases and key leases. */
    @Test
    @Tag("extended")
    void noCallFailsWithLeaseReads() throws Exception {
        UPGRADE.withLeaseReads(directory, 4); // Each shard then has no replica on one member.
    }
}
