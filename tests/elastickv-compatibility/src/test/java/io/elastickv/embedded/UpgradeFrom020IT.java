package io.elastickv.embedded;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests rolling upgrades from release 0.2.0 to this version. */
@Timeout(480)
final class UpgradeFrom020IT {
    private static final ServicesUpgrade UPGRADE = new ServicesUpgrade("d1ad5c86", ClusterVersion.THIRD);

    @TempDir
    Path directory;

    @Test
    @Tag("extended")
    void noCallFailsOnTheDefaultEngine() throws Exception {
        UPGRADE.onTheDefaultEngine(directory);
    }

    @Test
    @Tag("extended")
    void noCallFailsOnJGroupsRaft() throws Exception {
        UPGRADE.onJGroupsRaft(directory);
    }
}
