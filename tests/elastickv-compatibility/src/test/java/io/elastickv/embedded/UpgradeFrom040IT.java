package io.elastickv.embedded;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests rolling upgrades from release 0.4.0 to this version. */
@Tag("extended")
@Timeout(480)
final class UpgradeFrom040IT {
    private static final ServicesUpgrade UPGRADE = new ServicesUpgrade("2607cb1f", ClusterVersion.FIFTH);

    @TempDir
    Path directory;

    @Test
    void noCallFailsOnTheDefaultEngine() throws Exception {
        UPGRADE.onTheDefaultEngine(directory);
    }

    @Test
    void noCallFailsOnJGroupsRaft() throws Exception {
        UPGRADE.onJGroupsRaft(directory);
    }

    @Test
    void noCallFailsOnTheDiskStorage() throws Exception {
        UPGRADE.onTheDiskStorage(directory);
    }

    /** Old and new nodes grant each other read leases. Key leases begin only after the upgrade. */
    @Test
    void noCallFailsWithLeaseReads() throws Exception {
        UPGRADE.withLeaseReads(directory, 4); // Each shard then has no replica on one member.
    }
}
