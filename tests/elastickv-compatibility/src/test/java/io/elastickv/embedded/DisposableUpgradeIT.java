package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes a cluster of release 0.2.0 to disposable instances of this version, without a stop. */
@Tag("extended")
@Timeout(900)
final class DisposableUpgradeIT {

    private static final int ENTRIES = 2_000;

    @TempDir
    Path directory;

    @Test
    void aReleasedClusterIsUpgradedMadeDisposableAndReplacedWithoutAFailedCall() throws Exception {
        String release = ReleasedLibrary.compile("d1ad5c86", directory, "elastickv-api", "elastickv-embedded");
        Map<String, String> disposable =
                Map.of("meetingPlace", directory.resolve("meeting").toString());
        try (ReleaseUpgrade upgrade = new ReleaseUpgrade(directory, release, ClusterVersion.THIRD, Map.of());
                DisposableProcesses fresh = new DisposableProcesses(directory, "128m", disposable)) {
            ProcessCluster old = upgrade.cluster;
            ElastickvNode client = old.client();
            PutLoad.fill(client.store(), ENTRIES);
            try (PutLoad puts = new PutLoad(client.store(), 1)) {
                upgrade.run(() -> {});
                try (SteadyLoad load = new SteadyLoad(client, "conversion-")) {
                    for (int i = 0; i < old.size(); i++) {
                        upgrade.restart(i, disposable);
                        load.awaitProgress();
                    }
                    for (int i = 0; i < old.size(); i++) {
                        fresh.start().awaitServing();
                        fresh.terminate(old.member(i));
                        fresh.awaitHandOvers();
                        load.awaitProgress();
                    }
                    fresh.awaitSettled();
                    load.stopAndCheck("the conversion to disposable instances, and a rollout");
                }
                puts.stopAndVerify();
                assertThat(puts.acknowledged()).isPositive();
                System.out.println("All " + puts.acknowledged() + " acknowledged puts exist.");
            }
            BitSet all = new BitSet();
            all.set(0, ENTRIES);
            PutLoad.checkEntries(client.store(), all);
            fresh.assertNoLoss();
        }
    }
}
