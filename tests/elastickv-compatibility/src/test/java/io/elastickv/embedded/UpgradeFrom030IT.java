package io.elastickv.embedded;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests rolling upgrades from release 0.3.0 to this version. */
@Tag("extended")
@Timeout(480)
final class UpgradeFrom030IT {
    private static final ServicesUpgrade UPGRADE = new ServicesUpgrade("79717b2a", ClusterVersion.FOURTH);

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

    /** The release uses leader leases, which this version neither requests nor grants. */
    @Test
    void noCallFailsWithLeaseReads() throws Exception {
        UPGRADE.withLeaseReads(directory, 3);
    }
}
