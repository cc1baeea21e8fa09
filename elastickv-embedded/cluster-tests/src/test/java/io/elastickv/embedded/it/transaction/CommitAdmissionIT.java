package io.elastickv.embedded.it.transaction;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static io.elastickv.embedded.ServicesFixture.b;
import static io.elastickv.embedded.ServicesFixture.inThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
final class CommitAdmissionIT {

    @ParameterizedTest
    @ValueSource(ints = {ClusterVersion.SECOND, ClusterVersion.THIRD})
    void commitsWithMoreCommandsThanTheNodeAdmitsWaitForRoomAndReleaseIt(int version) {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .shards(6)
                .drivesPlacement()
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.maxClusterVersion(version).maxPendingOperations(2))
                .startAndAwaitReady()) {
            KeyValueStore store = cluster.store(0);
            // Let the cluster activate its version before the eight concurrent transactions start. A transaction that
            // has to wait for the activation counts as a pending call, and this node allows only two pending calls.
            await().atMost(PATIENCE)
                    .until(() -> cluster.node(0).admin().upgradeStatus(PATIENCE).activeVersion() == version);
            assertThat(store.snapshot(keysOf(0).subList(0, 2))).isEmpty();
            IntStream.range(0, 8)
                    .mapToObj(caller -> inThread(() -> store.transact(tx -> {
                        keysOf(caller).forEach(key -> tx.put(key, b("value")));
                        return true;
                    })))
                    .toList()
                    .forEach(CompletableFuture::join);

            assertThat(store.size()).isEqualTo(8 * 30);
            await().atMost(PATIENCE).until(() -> cluster.node(0).callMetrics().pending() == 0);
        }
    }

    private static List<Bytes> keysOf(int caller) {
        return IntStream.range(0, 30).mapToObj(i -> b(caller + ":" + i)).toList();
    }
}
