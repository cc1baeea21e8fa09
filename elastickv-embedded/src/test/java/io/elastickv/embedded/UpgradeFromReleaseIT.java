package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three processes from the second release to this version, one at a time and under load. The release is
 * compiled from the repository's history.
 */
@Timeout(480)
final class UpgradeFromReleaseIT {
    private static final String RELEASE = "385b628a";
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final Map<String, String> settings = new HashMap<>(Map.of("shards", "2"));

    @Test
    void noCallFailsAndTheReleaseRefusesTheDirectoryAfterwards() throws Exception {
        String release = buildRelease().toString();
        settings.put("patch", release);
        try (ProcessCluster cluster = new ProcessCluster(directory, "128m", settings)) {
            ClusterAdmin admin = cluster.client().admin();
            awaitActive(admin, ClusterVersion.SECOND);
            settings.remove("patch");
            DistributedMap<String, String> orders = cluster.client().map("orders", Codecs.utf8(), Codecs.utf8());
            List.of("{ann}2", "{bob}1", "{ann}3", "{ann}1")
                    .forEach(key -> orders.withTimeout(PATIENCE).put(key, "tea"));
            upgradeUnderLoad(cluster, () -> assertRangesAreRefused(orders.withTimeout(Duration.ofMillis(300))));
            assertRangesFindTheOldEntries(orders.withTimeout(PATIENCE));

            Path versionFile = cluster.directoryOf(0).resolve("version");
            await().atMost(PATIENCE)
                    .until(() -> Files.readString(versionFile).contains("active=" + ClusterVersion.CURRENT));
            cluster.kill(0);
            settings.put("patch", release);
            cluster.start(0);
            assertThat(cluster.member(0).awaitExit()).isEqualTo(3);
            assertThat(cluster.member(0).output())
                    .contains(
                            "has activated " + ClusterVersion.describe(ClusterVersion.CURRENT),
                            "this library is 0.1 (cluster version 2)",
                            "start the node with the later one");

            // The refused start must not have damaged the directory.
            settings.remove("patch");
            cluster.restartEnded();
            cluster.member(0).awaitServing();
        }
    }

    private static void assertRangesAreRefused(DistributedMap<String, String> orders) {
        for (KeyRange<String, String> range :
                List.of(orders.range(), orders.range().startingWith("{ann}"))) {
            for (ThrowingCallable call : List.<ThrowingCallable>of(range::first, range::count, range::delete)) {
                assertThatThrownBy(call)
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining("needs all nodes on")
                        .hasMessageContaining(ClusterVersion.describe(ClusterVersion.THIRD));
            }
        }
    }

    /**
     * Checks that range reads find the entries that nodes of the old release stored. The range deletes that were
     * refused earlier must not have removed any entry.
     */
    private static void assertRangesFindTheOldEntries(DistributedMap<String, String> orders) {
        KeyRange<String, String> ann = orders.range().startingWith("{ann}");
        assertThat(ann.reversed().list(2)).containsExactly(Map.entry("{ann}3", "tea"), Map.entry("{ann}2", "tea"));
        assertThat(orders.range().stream().map(Map.Entry::getKey))
                .containsExactly("{ann}1", "{ann}2", "{ann}3", "{bob}1");
        assertThat(ann.delete()).isEqualTo(3);
        assertThat(orders.range().count()).isOne();
    }

    /**
     * Upgrades the members one at a time under load. The load runs on the client the whole time. The load also runs on
     * each member, except while that member is being replaced. The client holds one lock from before the first restart
     * until the new cluster version is active.
     *
     * @param beforeEachRestart runs while at least one member still runs the release
     */
    private static void upgradeUnderLoad(ProcessCluster cluster, Runnable beforeEachRestart) throws Exception {
        ElastickvNode client = cluster.client();
        ClusterAdmin admin = client.admin();
        // Holding the upgrade keeps the new cluster version inactive until the load is running on the last upgraded
        // member again.
        admin.holdUpgrade(PATIENCE);
        Grant held = ServicesLoad.heldLock(client).tryAcquire(PATIENCE).orElseThrow();
        CompletableFuture<Grant> successor = ServicesLoad.heldLock(client).acquireAsync();
        long iterations = 0;
        try (SteadyLoad registers = new SteadyLoad(client);
                ServicesLoad services = ServicesLoad.start(client)) {
            for (int i = 0; i < cluster.size(); i++) {
                startServices(cluster.member(i), ClusterVersion.SECOND);
            }
            for (int i = 0; i < cluster.size(); i++) {
                String name = ProcessCluster.nameOf(i);
                await().atMost(PATIENCE).untilAsserted(() -> {
                    UpgradeStatus status = admin.upgradeStatus(PATIENCE);
                    assertThat(status.activeVersion()).isEqualTo(ClusterVersion.SECOND);
                    assertThat(status.nodeVersions()).containsEntry(name, ClusterVersion.SECOND);
                });
                assertBothVersionsTakeTurns(cluster, services, beforeEachRestart);
                iterations += stopServices(cluster.member(i));
                await().atMost(PATIENCE)
                        .until(() -> client.cluster()
                                .readiness(name, Duration.ofMillis(300))
                                .mayStop());
                cluster.member(i).stop();
                cluster.restartEnded();
                cluster.member(i).awaitServing();
                startServices(cluster.member(i), ClusterVersion.CURRENT);
                registers.awaitProgress();
            }
            awaitProgressEverywhere(cluster, services);
            assertThat(admin.upgradeStatus(PATIENCE).activeVersion()).isEqualTo(ClusterVersion.SECOND);
            admin.resumeUpgrade(PATIENCE);
            awaitActive(admin, ClusterVersion.CURRENT);
            for (int i = 0; i < cluster.size(); i++) {
                iterations += stopServices(cluster.member(i));
            }
            iterations += services.stopAndCheck();
            registers.stopAndCheck("upgrade from " + RELEASE);
        }
        ServicesLoad.checkTotals(client, iterations);
        assertLockPassesToItsWaiter(client.store().withTimeout(PATIENCE), held, successor);
        System.out.println(iterations + " iterations of map, watch, lock, transaction and function calls, none failed");
    }

    /** Checks that every load advances, and that the contended lock passes between the versions in both directions. */
    private static void assertBothVersionsTakeTurns(ProcessCluster cluster, ServicesLoad services, Runnable meanwhile) {
        LongSupplier toNew =
                () -> ServicesLoad.handovers(cluster.client(), ClusterVersion.SECOND, ClusterVersion.CURRENT);
        LongSupplier toOld =
                () -> ServicesLoad.handovers(cluster.client(), ClusterVersion.CURRENT, ClusterVersion.SECOND);
        long toNewBefore = toNew.getAsLong();
        long toOldBefore = toOld.getAsLong();
        meanwhile.run();
        awaitProgressEverywhere(cluster, services);
        await().atMost(PATIENCE).until(() -> toNew.getAsLong() > toNewBefore && toOld.getAsLong() > toOldBefore);
    }

    private static void awaitProgressEverywhere(ProcessCluster cluster, ServicesLoad services) {
        List<CompletableFuture<String>> answers = IntStream.range(0, cluster.size())
                .mapToObj(i -> cluster.member(i).ask("services progress"))
                .toList();
        services.awaitProgress();
        assertThat(answers).map(CompletableFuture::join).containsOnly("progressed");
    }

    /**
     * Checks that a lock passes from its holder to a waiter. Both requested the lock while all members still ran the
     * old release.
     */
    private static void assertLockPassesToItsWaiter(KeyValueStore store, Grant held, CompletableFuture<Grant> successor)
            throws Exception {
        Bytes key = Bytes.utf8("written-by-the-holder");
        Batch write = Batch.builder().require(held.fence()).put(key, key).build();
        assertThat(held.isHeld()).isTrue();
        assertThat(successor).isNotDone();
        assertThat(store.execute(write).applied()).isTrue();
        held.close();
        try (Grant next = successor.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
            assertThat(next.fence().token()).isGreaterThan(held.fence().token());
            assertThat(store.execute(write).fenceLost()).isTrue();
        }
    }

    private static void startServices(ProcessMember member, int libraryVersion) {
        assertThat(member.ask("services start").join()).isEqualTo(Integer.toString(libraryVersion));
    }

    private static long stopServices(ProcessMember member) {
        String answer = member.ask("services stop").join();
        assertThat(answer).containsOnlyDigits();
        return Long.parseLong(answer);
    }

    private static void awaitActive(ClusterAdmin admin, int version) {
        await().atMost(PATIENCE).until(() -> admin.upgradeStatus(PATIENCE).activeVersion() == version);
    }

    /** Returns a directory with all classes of the release's API and node. */
    private Path buildRelease() throws IOException, InterruptedException {
        assumeTrue(
                git("cat-file", "-e", RELEASE + "^{commit}"),
                "This test compiles commit " + RELEASE + ", which this copy of the repository does not contain. Run it"
                        + " in a full clone, or run git fetch --unshallow first.");
        Path archive = directory.resolve("release.zip");
        assertThat(git(
                        "archive",
                        "-o",
                        archive.toString(),
                        RELEASE,
                        "elastickv-api/src/main",
                        "elastickv-embedded/src/main"))
                .as("git archive succeeded")
                .isTrue();
        List<Path> sources = new ArrayList<>();
        try (FileSystem zip = FileSystems.newFileSystem(archive);
                Stream<Path> entries = Files.walk(zip.getPath("/"))) {
            for (Path entry :
                    entries.filter(path -> path.toString().endsWith(".java")).toList()) {
                Path source = directory.resolve("sources" + entry);
                Files.createDirectories(source.getParent());
                sources.add(Files.copy(entry, source));
            }
        }
        return ProcessMember.compilePatch(sources, directory);
    }

    /** Runs git in the repository's root directory, and returns whether it succeeded. */
    private static boolean git(String... arguments) throws InterruptedException {
        List<String> command = new ArrayList<>(List.of("git", "-C", ".."));
        command.addAll(List.of(arguments));
        try {
            Process git = new ProcessBuilder(command).redirectErrorStream(true).start();
            git.getInputStream().transferTo(System.out);
            return git.waitFor() == 0;
        } catch (IOException e) {
            System.out.println("Could not run git: " + e);
            return false;
        }
    }
}
