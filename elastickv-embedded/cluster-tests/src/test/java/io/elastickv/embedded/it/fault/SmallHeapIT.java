package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.ProcessCluster;
import io.elastickv.embedded.PutLoad;
import io.elastickv.embedded.ValueBurst;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests concurrent writes of more large values than a node's heap can hold. Each value must be written or rejected, and
 * every node must still serve requests afterwards.
 */
@Tag("slow")
@Timeout(180)
@Tag("ci")
class SmallHeapIT {

    private static final int VALUES = 60;
    private static final int BYTES = 4 << 20;
    private static final Map<String, String> SETTINGS = Map.of("storage", "OFF_HEAP", "shards", "8");

    @TempDir
    private Path directory;

    @Test
    @Tag("extended")
    @Tag("alone")
    void aBurstOfAClientHurtsNoMemberWithASmallHeap() {
        burstOfAClient("256m");
    }

    @Test
    @Tag("extended")
    @Tag("alone")
    void aBurstOfAClientHurtsNoMemberWithATinyHeap() {
        burstOfAClient("128m");
    }

    private void burstOfAClient(String heap) {
        try (ProcessCluster cluster = new ProcessCluster(directory, heap, SETTINGS)) {
            String fates = ValueBurst.run(cluster.client().store(), "client-", VALUES, BYTES);
            check(cluster, "client-", fates);
        }
    }

    @Test
    @Tag("alone")
    void burstsOfAllMembersHurtNoneOfThem() {
        try (ProcessCluster cluster = new ProcessCluster(directory, "256m", SETTINGS)) {
            burstOfMembers(cluster);
        }
    }

    @Test
    @Tag("extended")
    @Tag("alone")
    void aSingleNodeOutlivesABurstToo() {
        try (ProcessCluster cluster = new ProcessCluster(directory, "256m", SETTINGS, 1)) {
            burstOfMembers(cluster);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HEAP", "OFF_HEAP"})
    @Tag("extended")
    void aNodeThatIsFullRefusesWritesUntilKeysAreDeleted(String storage) {
        long limit = 320L << 20;
        Bytes value = Bytes.copyOf(new byte[100_000]);
        try (ProcessCluster cluster =
                new ProcessCluster(directory, "128m", Map.of("storage", storage, "memoryLimit", "" + limit), 1)) {
            KeyValueStore store = cluster.client().store();
            long before = store.size();
            AtomicInteger written = new AtomicInteger();
            assertThatThrownBy(() -> {
                        while (written.get() < limit / value.length()) {
                            store.put(PutLoad.entry(written.get()), value);
                            written.incrementAndGet();
                        }
                    })
                    .isInstanceOf(OverloadedException.class)
                    .hasMessageContaining("the memory of [p0] is full");
            assertThat(store.size() - before).isEqualTo(written.get()).isGreaterThan(300);
            for (int i = 0; i < written.get() / 2; i++) {
                assertThat(store.delete(PutLoad.entry(i))).isTrue();
            }
            await().ignoreException(OverloadedException.class).until(() -> store.put(PutLoad.entry(0), value) > 0);
            assertThat(cluster.member(0).output()).doesNotContain("OutOfMemoryError");
        }
    }

    private static void burstOfMembers(ProcessCluster cluster) {
        List<CompletableFuture<String>> bursts = new ArrayList<>();
        for (int i = 0; i < cluster.size(); i++) {
            bursts.add(cluster.member(i).ask("burst " + ProcessCluster.nameOf(i) + "- " + VALUES + " " + BYTES));
        }
        for (int i = 0; i < cluster.size(); i++) {
            check(cluster, ProcessCluster.nameOf(i) + "-", bursts.get(i).join());
        }
    }

    /** Checks that all nodes serve requests, that acknowledged values exist, and that rejected values do not exist. */
    private static void check(ProcessCluster cluster, String prefix, String fates) {
        System.out.println("values written (w), refused (r), unknown (u): " + fates);
        cluster.awaitServingAgain();
        Set<Character> seen = new HashSet<>();
        for (int i = 0; i < fates.length(); i++) {
            char fate = fates.charAt(i);
            seen.add(fate);
            Optional<VersionedValue> found =
                    cluster.client().store().withTimeout(Duration.ofSeconds(20)).get(ValueBurst.key(prefix, i));
            if (fate == ValueBurst.WRITTEN) {
                assertThat(found).as("value %d, which was acknowledged", i).isPresent();
                assertThat(found.get().value()).isEqualTo(Bytes.copyOf(new byte[BYTES]));
            } else if (fate == ValueBurst.REFUSED) {
                assertThat(found).as("value %d, which was refused", i).isEmpty();
            }
        }
        assertThat(fates).hasSize(VALUES);
        assertThat(seen).contains(ValueBurst.WRITTEN).doesNotContain(ValueBurst.WRONG);
        for (int i = 0; i < cluster.size(); i++) {
            assertThat(cluster.member(i).output()).doesNotContain("has stopped serving");
        }
    }
}
