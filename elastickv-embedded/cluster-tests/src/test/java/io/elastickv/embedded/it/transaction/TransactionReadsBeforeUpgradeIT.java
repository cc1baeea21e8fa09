package io.elastickv.embedded.it.transaction;

import static io.elastickv.embedded.ServicesFixture.b;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the reads of transactions while cluster version 2 is active. */
@Timeout(120)
final class TransactionReadsBeforeUpgradeIT {

    @Test
    void keysFormASnapshotAndRangesWaitForTheUpgrade() {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .requestTimeout(ServicesFixture.PATIENCE)
                .customize((i, builder) -> builder.maxClusterVersion(ClusterVersion.SECOND))
                .startAndAwaitReady()) {
            KeyValueStore store = cluster.node(0).store();
            List<Bytes> keys =
                    IntStream.range(0, 20).mapToObj(i -> b("{a}" + i)).toList();
            for (Bytes later : List.of(b("{a}later"), b("{b}later"))) {
                AtomicInteger attempts = new AtomicInteger();
                store.transact(tx -> {
                    keys.forEach(tx::get);
                    if (attempts.incrementAndGet() == 1) {
                        store.put(keys.get(3), later);
                        store.put(later, later);
                    }
                    return assertThat(tx.get(later)).isEqualTo(tx.get(keys.get(3)));
                });
                assertThat(attempts).hasValue(2);
            }

            store.put(b("expiring"), b("abc"), PutOptions.defaults().expiry(Expiry.after(Duration.ofHours(1))));
            store.transact(tx -> {
                KeyInfo info = tx.metadata(b("expiring")).orElseThrow();
                assertThat(info.valueLength()).isEqualTo(3);
                assertThat(info.timeToLive().orElseThrow()).isBetween(Duration.ofMinutes(50), Duration.ofHours(1));
                return assertThat(tx.get(b("expiring"))).contains(b("abc"));
            });

            assertThatExceptionOfType(UnavailableException.class)
                    .isThrownBy(() -> store.withTimeout(Duration.ofMillis(500))
                            .transact(tx -> tx.first(store.partition(b("{a}")))))
                    .withMessageContaining("cluster version 3");
        }
    }
}
