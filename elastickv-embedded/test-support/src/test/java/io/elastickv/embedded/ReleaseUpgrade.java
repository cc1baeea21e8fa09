package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.ServicesLoad.Library;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Upgrades processes from a released library to this version, one at a time and under load. */
public final class ReleaseUpgrade implements AutoCloseable {
    public static final Duration PATIENCE = Duration.ofSeconds(60);

    public final ProcessCluster cluster;

    private final Map<String, String> settings = new HashMap<>(Map.of("shards", "2"));
    private final String release;
    private final int from;

    /**
     * Starts three members with the released library.
     *
     * @param release the class path from {@link ReleasedLibrary#compile}
     * @param from the cluster version of the release
     * @param moreSettings further settings of {@link ProcessNode}
     */
    public ReleaseUpgrade(Path directory, String release, int from, Map<String, String> moreSettings) {
        this(directory, release, from, moreSettings, 3);
    }

    ReleaseUpgrade(Path directory, String release, int from, Map<String, String> moreSettings, int members) {
        this.release = release;
        this.from = from;
        settings.putAll(moreSettings);
        settings.put("patch", this.release);
        this.cluster = new ProcessCluster(directory, "128m", settings, members);
    }

    /**
     * Upgrades the members one at a time under load. The load runs on the client the whole time. The load also runs on
     * each member, except while that member is being replaced. The client holds one lock from before the first restart
     * until the upgrade is complete.
     *
     * @param beforeEachRestart runs while at least one member still runs the release
     * @return the number of iterations that the loads have completed
     */
    public long run(Runnable beforeEachRestart) throws Exception {
        ElastickvNode client = cluster.client();
        ClusterAdmin admin = client.admin();
        awaitActive(admin, from);
        settings.remove("patch");
        // The new cluster version must stay inactive until the load is running on the last upgraded member again.
        // From version 3 on, the delay after an upgrade ensures that.
        if (from < ClusterVersion.THIRD) {
            admin.holdUpgrade(PATIENCE);
        }
        Grant held = ServicesLoad.heldLock(client).tryAcquire(PATIENCE).orElseThrow();
        CompletableFuture<Grant> successor = ServicesLoad.heldLock(client).acquireAsync();
        long iterations = 0;
        try (SteadyLoad registers = SteadyLoad.paced(client);
                ServicesLoad services = ServicesLoad.start(client, settings)) {
            for (int i = 0; i < cluster.size(); i++) {
                startServices(cluster.member(i), Library.RELEASE);
            }
            for (int i = 0; i < cluster.size(); i++) {
                String name = ProcessCluster.nameOf(i);
                await().atMost(PATIENCE).untilAsserted(() -> {
                    UpgradeStatus status = admin.upgradeStatus(PATIENCE);
                    assertThat(status.activeVersion()).isEqualTo(from);
                    assertThat(status.nodeVersions()).containsEntry(name, from);
                });
                assertBothVersionsTakeTurns(services, beforeEachRestart);
                iterations += stopServices(cluster.member(i)).join();
                restart(i, Map.of());
                startServices(cluster.member(i), Library.THIS_VERSION);
                registers.awaitProgress();
            }
            awaitProgressEverywhere(services);
            assertThat(admin.upgradeStatus(PATIENCE).activeVersion()).isEqualTo(from);
            admin.resumeUpgrade(PATIENCE);
            awaitActive(admin, ClusterVersion.CURRENT);
            awaitProgressEverywhere(services);
            List<CompletableFuture<Long>> stopped =
                    cluster.running().stream().map(ReleaseUpgrade::stopServices).toList();
            iterations += services.stopAndCheck();
            iterations += stopped.stream().mapToLong(CompletableFuture::join).sum();
            registers.stopAndCheck("upgrade from " + ClusterVersion.describe(from));
        }
        ServicesLoad.checkTotals(client, iterations);
        assertLockPassesToItsWaiter(client.store().withTimeout(PATIENCE), held, successor);
        System.out.println(iterations + " iterations of the services' load, none failed");
        return iterations;
    }

    /** Restarts a member as soon as the cluster can spare it. The settings also apply to all later starts. */
    public void restart(int i, Map<String, String> moreSettings) throws IOException {
        await().atMost(PATIENCE)
                .until(() -> cluster.client()
                        .cluster()
                        .readiness(ProcessCluster.nameOf(i), Duration.ofMillis(300))
                        .mayStop());
        cluster.member(i).stop();
        settings.putAll(moreSettings);
        cluster.restartEnded();
        cluster.member(i).awaitServing();
    }

    /** Checks that the release refuses an upgraded directory, and leaves the directory undamaged. */
    public void assertReleaseRefusesTheDirectory(String... messages) {
        Path versionFile = cluster.directoryOf(0).resolve("version");
        await().atMost(PATIENCE)
                .until(() -> Files.readString(versionFile).contains("active=" + ClusterVersion.CURRENT));
        cluster.kill(0);
        settings.put("patch", release);
        cluster.start(0);
        assertThat(cluster.member(0).awaitExit()).isEqualTo(3);
        assertThat(cluster.member(0).output())
                .contains("has activated " + ClusterVersion.describe(ClusterVersion.CURRENT))
                .contains(messages);

        settings.remove("patch");
        cluster.restartEnded();
        cluster.member(0).awaitServing();
    }

    /**
     * Returns a killed member to the release, which must have the active cluster version. Then kills another member, so
     * that the cluster needs the replicas that the release has opened.
     */
    void returnOneMemberToTheRelease() {
        cluster.kill(0);
        settings.put("patch", release);
        cluster.start(0);
        settings.remove("patch");
        cluster.member(0).awaitServing();
        cluster.kill(1);
        cluster.awaitServingAgain();
    }

    /** Checks that the upgraded cluster refuses a node of the release that starts with an empty directory. */
    void assertClusterRefusesTheRelease() {
        // From 0.4.0 on, a node learns the name of the newer release in the handshake.
        String active = from < ClusterVersion.FIFTH
                ? "cluster version " + ClusterVersion.CURRENT
                : ClusterVersion.describe(ClusterVersion.CURRENT);
        settings.put("patch", release);
        ProcessMember old = cluster.launchToJoin(cluster.size());
        settings.remove("patch");
        try {
            await().atMost(PATIENCE)
                    .untilAsserted(() ->
                            assertThat(old.output()).contains("has activated " + active, "update node " + old.name()));
        } finally {
            old.kill();
            old.awaitEnd();
        }
    }

    @Override
    public void close() {
        cluster.close();
    }

    /** Checks that every load advances, and that the contended lock passes between the versions in both directions. */
    private void assertBothVersionsTakeTurns(ServicesLoad services, Runnable meanwhile) {
        LongSupplier toNew = () -> ServicesLoad.handoversTo(cluster.client(), Library.THIS_VERSION);
        LongSupplier toOld = () -> ServicesLoad.handoversTo(cluster.client(), Library.RELEASE);
        long toNewBefore = toNew.getAsLong();
        long toOldBefore = toOld.getAsLong();
        meanwhile.run();
        awaitProgressEverywhere(services);
        await().atMost(PATIENCE).until(() -> toNew.getAsLong() > toNewBefore && toOld.getAsLong() > toOldBefore);
    }

    private void awaitProgressEverywhere(ServicesLoad services) {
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

    private static void startServices(ProcessMember member, Library library) {
        assertThat(member.ask("services start").join()).isEqualTo(library.name());
    }

    /** Stops the load of a member. The result is the number of iterations that the load has completed. */
    private static CompletableFuture<Long> stopServices(ProcessMember member) {
        return member.ask("services stop").thenApply(answer -> {
            assertThat(answer).containsOnlyDigits();
            return Long.parseLong(answer);
        });
    }

    private static void awaitActive(ClusterAdmin admin, int version) {
        await().atMost(PATIENCE).until(() -> admin.upgradeStatus(PATIENCE).activeVersion() == version);
    }
}
