package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** Moves disposable instances between a release and this version, without holding the upgrade. */
@Tag("extended")
@Timeout(900)
@ParameterizedClass
@CsvSource({
    "79717b2a, 4, false, false",
    "2607cb1f, 5, false, false",
    "2607cb1f, 5, true, false",
    "2607cb1f, 5, true, true",
    "1845d72a, 6, false, false",
    "1845d72a, 6, true, false",
    "1845d72a, 6, true, true"
})
final class RolloutUndoIT {
    private static final Duration PATIENCE = ReleaseUpgrade.PATIENCE;
    private static final int ENTRIES = 2_000;

    private enum Library {
        RELEASE,
        THIS_VERSION
    }

    @Parameter(0)
    String commit;

    @Parameter(1)
    int releasedVersion;

    @Parameter(2)
    boolean whenAlone;

    @Parameter(3)
    boolean separateMachines;

    @TempDir
    Path directory;

    private final Map<String, String> settings = new HashMap<>(Map.of("shards", "2"));
    private String release;
    private int machines;
    private DisposableProcesses instances;

    @BeforeEach
    void prepare() throws Exception {
        release = ReleasedLibrary.compile(commit, directory, "elastickv-api", "elastickv-embedded");
        settings.put("meetingPlace", directory.resolve("meeting").toString());
        if (whenAlone) {
            settings.put("wait", "WHEN_ALONE");
        }
        instances = new DisposableProcesses(directory, "128m", settings);
    }

    @AfterEach
    void stop() {
        if (instances != null) {
            instances.close();
        }
    }

    @Test
    void aRolloutIsUndoneAndRepeatedWithoutAFailedCall() {
        for (int i = 0; i < 3; i++) {
            start(Library.RELEASE);
        }
        instances.awaitSettled();
        try (ElastickvNode client = client()) {
            PutLoad.fill(client.store(), ENTRIES);
            try (SteadyLoad load = SteadyLoad.paced(client)) {
                for (Library library : List.of(Library.THIS_VERSION, Library.RELEASE, Library.THIS_VERSION)) {
                    for (ProcessMember replaced : instances.running()) {
                        start(library);
                        instances.terminate(replaced);
                        instances.awaitHandOvers();
                        load.awaitProgress();
                    }
                    instances.awaitSettled();
                    assertUndoIsPossible(client, library);
                }
                client.admin().resumeUpgrade(PATIENCE);
                await().atMost(PATIENCE)
                        .until(() -> client.admin().upgradeStatus(PATIENCE).activeVersion() == ClusterVersion.CURRENT);
                await().atMost(PATIENCE).untilAsserted(() -> {
                    ClusterStatus status = client.cluster().status();
                    assertThat(status.writesWait()).isEqualTo(whenAlone && !separateMachines);
                    assertThat(status.machineLossRisk().isEmpty())
                            .as("%s", status.machineLossRisk())
                            .isEqualTo(whenAlone);
                });
                load.awaitProgress();
                load.stopAndCheck("an upgrade, a rollback, a second upgrade and the activation");
            }
            BitSet all = new BitSet();
            all.set(0, ENTRIES);
            PutLoad.checkEntries(client.store(), all);
            instances.assertNoLoss();
        }
    }

    @Test
    void aStoppedClusterContinuesWithThisVersionAndThenWithTheReleaseAgain() {
        long starts = 0;
        for (Library library : List.of(Library.RELEASE, Library.THIS_VERSION, Library.RELEASE)) {
            ProcessMember only = start(library);
            try (ElastickvNode client = client()) {
                assertThat(client.store().increment(Bytes.utf8("starts"), 1)).isEqualTo(++starts);
                assertUndoIsPossible(client, library);
            }
            instances.assertNoLoss();
            instances.terminate(only);
            only.awaitExit();
        }
    }

    private int versionOf(Library library) {
        return library == Library.RELEASE ? releasedVersion : ClusterVersion.CURRENT;
    }

    private boolean knowsMachines(Library library) {
        return versionOf(library) >= ClusterVersion.SIXTH;
    }

    private ProcessMember start(Library library) {
        settings.compute("patch", (key, before) -> library == Library.RELEASE ? release : null);
        settings.compute(
                "machine", (key, before) -> separateMachines && knowsMachines(library) ? "m" + machines++ : null);
        ProcessMember instance = instances.start();
        instance.awaitServing();
        return instance;
    }

    private ElastickvNode client() {
        ElastickvNode client = Elastickv.builder()
                .name("client")
                .storageless()
                .address("127.0.0.1", 0)
                .seeds(instances.addresses())
                .requestTimeout(PATIENCE)
                .start();
        client.awaitReady(PATIENCE);
        return client;
    }

    private void assertUndoIsPossible(ElastickvNode client, Library library) {
        UpgradeStatus status = client.admin().upgradeStatus(PATIENCE);
        assertThat(instances.running())
                .map(instance -> status.nodeVersions().get(instance.name()))
                .containsOnly(versionOf(library));
        assertThat(status.activeVersion()).isEqualTo(releasedVersion);
        if (instances.running().size() > 1 && !knowsMachines(library)) {
            assertThat(client.cluster().status().machineLossRisk()).isPresent();
        }
    }
}
