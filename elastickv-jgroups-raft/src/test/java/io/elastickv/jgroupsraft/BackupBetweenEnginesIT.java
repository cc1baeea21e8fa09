package io.elastickv.jgroupsraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Grant;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.TestEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a backup can move data between the two replication engines, and that reusing a data directory cannot. */
final class BackupBetweenEnginesIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Bytes COUNTER = Bytes.utf8("counter");

    private final Instant expiry = Instant.now().plus(Duration.ofDays(7)).truncatedTo(ChronoUnit.MILLIS);
    private final Map<String, String> prices = new HashMap<>();
    private final Map<String, Long> tokens = new HashMap<>();
    private long count;

    @TempDir
    private Path directory;

    @Test
    void mapsExpiryTimesAndFencingTokensMoveToJGroupsRaftAndBack() throws InterruptedException {
        Path first = directory.resolve("first");
        Path second = directory.resolve("second");
        try (LocalCluster builtIn = builtIn().startAndAwaitReady()) {
            change(builtIn.node(0), "built-in");
            builtIn.node(0).backups().exportTo(first, PATIENCE);
        }
        // Give each new cluster a clock that is behind the clock of the previous cluster. Fencing tokens are derived
        // from the clock, so a new cluster would by itself issue lower tokens. If the tokens still rise, the backup
        // must have carried them over.
        try (LocalCluster jgroups = behind(JGroupsTestEngine.cluster(), 1)) {
            int follower = (jgroups.awaitLeaderOf(0) + 1) % 3;
            jgroups.node(follower).backups().importFrom(first, ImportMode.INTO_EMPTY, PATIENCE);
            verify(jgroups.node(0));
            change(jgroups.node(1), "jgroups");
            jgroups.node(follower).backups().exportTo(second, PATIENCE);
        }
        try (LocalCluster builtIn = behind(builtIn(), 2)) {
            builtIn.node(0).backups().importFrom(second, ImportMode.INTO_EMPTY, PATIENCE);
            verify(builtIn.node(0));
            takeLocks(builtIn.node(0));
        }
    }

    private static LocalCluster.Builder builtIn() {
        return LocalCluster.builder()
                .engine(TestEngine.BUILT_IN)
                .nodes(1)
                .shards(3)
                .requestTimeout(PATIENCE);
    }

    private static LocalCluster behind(LocalCluster.Builder builder, int days) {
        return builder.clockOffset(Duration.ofDays(-days)).startAndAwaitReady();
    }

    private static DistributedMap<String, String> map(ElastickvNode node, String name) {
        return node.map(name, Codecs.utf8(), Codecs.utf8());
    }

    private void change(ElastickvNode node, String source) throws InterruptedException {
        Map<String, String> added = new HashMap<>();
        for (int i = 0; i < 300; i++) {
            added.put(source + i, "price " + i);
        }
        added.put(source + " large", "x".repeat(2 << 20));
        map(node, "prices").putAll(added);
        prices.putAll(added);
        map(node, "offers").withExpiry(new Expiry.At(expiry)).put(source, "offer");
        count = node.store().increment(COUNTER, 1);
        takeLocks(node);
    }

    private void takeLocks(ElastickvNode node) throws InterruptedException {
        for (int i = 0; i < 10; i++) {
            try (Grant grant = node.coordination().mutex("lock" + i).acquire()) {
                assertThat(grant.fence().token()).isGreaterThan(tokens.getOrDefault("lock" + i, 0L));
                tokens.put("lock" + i, grant.fence().token());
            }
        }
    }

    private void verify(ElastickvNode node) {
        assertThat(map(node, "prices").snapshot()).isEqualTo(prices);
        assertThat(map(node, "prices").size()).isEqualTo(prices.size());
        assertThat(map(node, "prices").getVersioned("built-in0").orElseThrow().expiresAt())
                .isEmpty();
        DistributedMap<String, String> offers = map(node, "offers");
        assertThat(offers.snapshot().keySet())
                .hasSize((int) count)
                .allSatisfy(
                        key -> assertThat(offers.getVersioned(key).orElseThrow().expiresAt())
                                .contains(expiry));
        assertThat(node.store().increment(COUNTER, 0)).isEqualTo(count);
    }

    @Test
    void eachEngineRefusesTheOthersDirectoryAndTheDataSurvives() {
        for (boolean jgroups : new boolean[] {true, false}) {
            Path data = directory.resolve("data-" + jgroups);
            try (ElastickvNode node = builder(data, jgroups).start()) {
                node.store().increment(COUNTER, 7);
            }

            assertThatThrownBy(builder(data, !jgroups)::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll(data.toString(), "jgroups-raft engine", "built-in", "backup");

            try (ElastickvNode node = builder(data, jgroups).start()) {
                assertThat(node.store().increment(COUNTER, 0)).isEqualTo(7);
            }
        }
    }

    private static Elastickv builder(Path data, boolean jgroups) {
        Elastickv builder = Elastickv.builder()
                .name("a")
                .port(FreePorts.choose())
                .shards(1)
                .requestTimeout(PATIENCE)
                .dataDirectory(data);
        return jgroups ? builder.replication(JGroupsRaft.members("a")) : builder;
    }
}
