package io.elastickv.embedded.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.ExternalPrograms;
import io.elastickv.embedded.ProcessCluster;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.SteadyLoad;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs this version and a simulated next version in one cluster. The next version consists of the current sources plus
 * {@code next-version.patch}. The patch adds a command and changes a record of the catalog (the stored cluster layout).
 * In the next version, JGroups also reports a different minor version.
 */
@Timeout(300)
@Tag("extended")
final class RollingUpgradeIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Path PATCH =
            Path.of("src/test/resources/next-version.patch").toAbsolutePath();
    private static final int NEXT = ClusterVersion.CURRENT + 1;
    private static final String NEW_COMMAND = "call decrement stock";

    @TempDir
    Path directory;

    private final Map<String, String> settings = new HashMap<>(Map.of("shards", "2"));

    @Test
    void nodesAreUpdatedAndTakenBackUnderLoadUntilTheVersionIsActivated() throws Exception {
        ExternalPrograms.assumeInstalled("git");
        String next = buildNextVersion().toString();
        try (ProcessCluster cluster = new ProcessCluster(directory, "128m", settings)) {
            ClusterAdmin admin = cluster.client().admin();
            // A new cluster serves requests even before its initial cluster version is active. Wait until that version
            // is active, because holdUpgrade() would block the activation.
            await().atMost(PATIENCE).until(() -> admin.upgradeStatus(PATIENCE).activeVersion() == NEXT - 1);
            admin.holdUpgrade(PATIENCE);
            try (SteadyLoad load = SteadyLoad.paced(cluster.client())) {
                settings.put("patch", next);
                replaceAll(cluster, load);
                assertThat(cluster.member(0).ask(NEW_COMMAND).join())
                        .contains("UnavailableException", "needs all nodes on the next release");
                // The status lists only the nodes that are reachable at that moment.
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(admin.upgradeStatus(PATIENCE))
                                .isEqualTo(new UpgradeStatus(
                                        NEXT - 1,
                                        true,
                                        Map.of("client", NEXT - 1, "p0", NEXT, "p1", NEXT, "p2", NEXT))));
                settings.remove("patch");
                replaceAll(cluster, load);
                load.stopAndCheck("to the next version and back");
            }

            // The client still runs the old version, which prevents the activation of the next version. Once the client
            // has left, only holdUpgrade() prevents the activation.
            cluster.client().close();
            cluster.killAll();
            settings.put("patch", next);
            IntStream.range(0, cluster.size()).forEach(cluster::start);
            cluster.awaitServing();
            assertThat(cluster.member(0).ask(NEW_COMMAND).join()).contains("needs all nodes on the next release");
            cluster.member(0).ask("resume").join();
            await().atMost(PATIENCE)
                    .until(() -> cluster.member(0).ask(NEW_COMMAND).join().matches("-\\d+"));

            cluster.kill(0);
            settings.remove("patch");
            cluster.start(0);
            assertThat(cluster.member(0).awaitExit()).isEqualTo(3);
            assertThat(cluster.member(0).output())
                    .contains("has activated the next release", "start the node with the newer version of the library");
        }
    }

    private static void replaceAll(ProcessCluster cluster, SteadyLoad load) throws IOException {
        for (int i = 0; i < cluster.size(); i++) {
            String name = ProcessCluster.nameOf(i);
            await().atMost(PATIENCE)
                    .until(() -> cluster.client()
                            .cluster()
                            .readiness(name, Duration.ofMillis(300))
                            .mayStop());
            cluster.member(i).stop();
            cluster.restartEnded();
            cluster.member(i).awaitServing();
            load.awaitProgress();
        }
    }

    /** Compiles only the files that the patch changes. */
    private Path buildNextVersion() throws IOException, InterruptedException {
        Path sources = directory.resolve("sources");
        List<Path> changed = new ArrayList<>();
        for (String line : Files.readAllLines(PATCH)) {
            if (line.startsWith("+++ b/")) {
                String file = line.substring("+++ b/".length());
                Files.createDirectories(sources.resolve(file).getParent());
                changed.add(Files.copy(Path.of("../..", file), sources.resolve(file)));
            }
        }
        Process git = new ProcessBuilder("git", "apply", PATCH.toString())
                .directory(sources.toFile())
                .start();
        assertThat(git.getErrorStream()).hasContent("");
        assertThat(git.waitFor()).isZero();
        Path classes = ProcessMember.compilePatch(changed, directory);
        // The shaded copy of JGroups in the jar reads the first location. Plain JGroups, which is used in an IDE, reads
        // the second location.
        for (String place : List.of("io/elastickv/embedded/internal/shaded", "")) {
            Path jgroups = Files.createDirectories(classes.resolve(place)).resolve("JGROUPS_VERSION.properties");
            Files.writeString(jgroups, "jgroups.version=5.9.0.Final\n");
        }
        return classes;
    }
}
