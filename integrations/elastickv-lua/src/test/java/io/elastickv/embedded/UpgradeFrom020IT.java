package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three processes from release 0.2.0 to this version, under a load that uses every service. The test is in
 * this module because the load includes Redis commands and Lua scripts.
 */
@Timeout(480)
@Tag("ci")
final class UpgradeFrom020IT {
    private static final String WORK = ThirdVersionWork.class.getName();

    private static String release;

    @TempDir
    Path directory;

    @BeforeAll
    static void compileRelease(@TempDir Path sources) throws Exception {
        release = ReleasedLibrary.compile(
                "d1ad5c86",
                sources,
                "elastickv-api",
                "elastickv-embedded",
                "elastickv-jgroups-raft",
                "elastickv-redis-adapter",
                "integrations/elastickv-lua");
    }

    @Test
    void noCallFailsOnTheDefaultEngine() throws Exception {
        upgrade(Map.of("work", WORK));
    }

    @Test
    void noCallFailsOnJGroupsRaft() throws Exception {
        upgrade(Map.of("work", WORK, "engine", JGroupsEngine.class.getName()));
    }

    private void upgrade(Map<String, String> settings) throws Exception {
        try (ReleaseUpgrade upgrade = new ReleaseUpgrade(directory, release, ClusterVersion.THIRD, settings)) {
            long iterations = upgrade.run(() -> {});
            assertThat(ServicesLoad.unknownCalls(upgrade.cluster.client())).isZero();
            ThirdVersionWork.checkTotals(upgrade.cluster.client(), iterations);
            upgrade.assertClusterRefusesTheRelease();
            upgrade.assertReleaseRefusesTheDirectory(
                    "this library is the third release", "start the node with the newer version of the library");
        }
    }
}
