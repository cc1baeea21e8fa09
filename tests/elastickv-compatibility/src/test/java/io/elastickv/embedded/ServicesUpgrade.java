package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Upgrades processes from a release to this version, under a load that uses every service. The class is in this module
 * because the load includes Redis commands and Lua scripts. Afterwards, the release must be refused if its cluster
 * version is older, and must otherwise continue with the data of this version.
 *
 * @param commit the commit of the release
 * @param version the cluster version of the release
 */
record ServicesUpgrade(String commit, int version) {
    void onTheDefaultEngine(Path directory) throws Exception {
        run(directory, 3, Map.of());
    }

    void withLeaseReads(Path directory, int members) throws Exception {
        run(directory, members, Map.of("leases", "true"));
    }

    void onJGroupsRaft(Path directory) throws Exception {
        run(directory, 3, Map.of("engine", JGroupsEngine.class.getName()), "elastickv-jgroups-raft");
    }

    void onTheDiskStorage(Path directory) throws Exception {
        run(directory, 3, Map.of("storage", StorageEngine.DISK.name()), "elastickv-rocksdb");
    }

    private void run(Path directory, int members, Map<String, String> moreSettings, String... moreModules)
            throws Exception {
        // These are the directories in the released commits.
        List<String> modules = new ArrayList<>(List.of(
                "elastickv-api", "elastickv-embedded", "elastickv-redis-adapter", "integrations/elastickv-lua"));
        modules.addAll(List.of(moreModules));
        String release = String.join(
                File.pathSeparator,
                ReleasedLibrary.compile(commit, directory, modules.toArray(String[]::new)),
                releasedVersionOf("jgroups"),
                releasedVersionOf("rocksdbjni"));
        Map<String, String> settings = new HashMap<>(moreSettings);
        boolean hasSixthVersion = version >= ClusterVersion.SIXTH;
        settings.put("work", (hasSixthVersion ? SixthVersionWork.class : ThirdVersionWork.class).getName());
        try (ReleaseUpgrade upgrade = new ReleaseUpgrade(directory, release, version, settings, members)) {
            ElastickvNode client = upgrade.cluster.client();
            long iterations = upgrade.run(() -> {
                if (hasSixthVersion) {
                    SixthVersionWork.assertAllMembersAnswer(client, members + 1);
                }
                if (hasSixthVersion && ProcessNode.usesLeases(settings)) {
                    long before = client.statistics().leaseReads();
                    await().atMost(ReleaseUpgrade.PATIENCE)
                            .until(() -> client.statistics().leaseReads() > before);
                } else {
                    assertThat(client.statistics().leaseReads())
                            .as("reads under a key lease in a mixed cluster")
                            .isZero();
                }
            });
            if (ProcessNode.usesLeases(settings)) {
                assertKeyLeasesAreInUse(client);
            }
            assertThat(ServicesLoad.unknownCalls(client)).isZero();
            ThirdVersionWork.checkTotals(client, iterations);
            if (version == ClusterVersion.CURRENT) {
                upgrade.returnOneMemberToTheRelease();
                ServicesLoad.checkTotals(client, iterations);
                ThirdVersionWork.checkTotals(client, iterations);
            } else {
                upgrade.assertClusterRefusesTheRelease();
                upgrade.assertReleaseRefusesTheDirectory(
                        "(cluster version " + version + ")", "start the node with the newer version of the library");
            }
        }
    }

    /** Returns the jar that the releases used, so that two versions of the library exchange messages and files. */
    private static String releasedVersionOf(String library) {
        Path jar = Path.of("target", "released-libraries", library + ".jar").toAbsolutePath();
        assertThat(jar)
                .as("the jar that Maven copies before the integration tests")
                .exists();
        return jar.toString();
    }

    private static void assertKeyLeasesAreInUse(ElastickvNode client) {
        for (Bytes key : ServicesLoad.HOT) {
            Bytes newest = Bytes.utf8("" + client.store().increment(key, 1));
            long before = client.statistics().leaseReads();
            await().atMost(ReleaseUpgrade.PATIENCE).until(() -> {
                assertThat(client.store().get(key).orElseThrow().value()).isEqualTo(newest);
                return client.statistics().leaseReads() > before;
            });
        }
    }
}
