package io.elastickv.embedded.it.lock;

import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Coordination;
import io.elastickv.api.Grant;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a lock whose shard has no majority for longer than the request timeout. */
@Timeout(120)
final class LockOutageIT {
    @Test
    void aReleaseDuringAnOutageIsRepeated() throws Exception {
        try (LocalCluster pair = LocalCluster.builder()
                .nodes(2)
                .shards(1)
                .requestTimeout(Duration.ofSeconds(1))
                .startAndAwaitReady()) {
            int leader = pair.awaitLeaderOf(Bytes.utf8("nightly"));
            Coordination follower = pair.node(1 - leader).coordination().withLease(Duration.ofHours(1));
            await().atMost(ServicesFixture.PATIENCE)
                    .ignoreExceptions()
                    .until(() -> follower.leader("nightly").isEmpty());
            // The test needs the short request timeout for the release of the lock. The same timeout applies to the
            // acquisition, so retry the acquisition.
            Grant grant = await().atMost(ServicesFixture.PATIENCE)
                    .ignoreException(UnavailableException.class)
                    .until(() -> follower.mutex("nightly").acquire(), Objects::nonNull);
            pair.isolate(leader);
            grant.close();
            pair.heal();
            await().atMost(ServicesFixture.PATIENCE)
                    .ignoreExceptions()
                    .until(() -> follower.holder("nightly").isEmpty());
        }
    }
}
