package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.eviction.NodeEviction;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how long the writes to a full node wait for eviction. */
final class EvictionPatienceTest {

    @Test
    void writesWaitAgainWhenANodeBecomesFullAfterAQuietPeriod(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory).open()) {
            node.router.activated(ClusterVersion.FOURTH);
            AtomicLong elapsedNanos = new AtomicLong();
            node.clock.follow(elapsedNanos::get);
            new NodeEviction(node.store, new ReachableNodes("n1", new NoPeers()), () -> 1)
                    .configure(EvictionPolicy.ALL_KEYS_RANDOM);
            FullNodes full = node.store.fullNodes();

            for (int shortage = 0; shortage < 2; shortage++) {
                full.set("n1", true);
                assertThat(full.expectsRoom())
                        .as("at the start of shortage %d", shortage)
                        .isTrue();
                elapsedNanos.addAndGet(Duration.ofSeconds(4).toNanos());
                full.set("n1", true);
                assertThat(full.expectsRoom()).as("after nothing was evicted").isFalse();
                full.set("n1", false);
            }
        }
    }
}
