package io.elastickv.embedded.internal.eviction;

import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.routing.StoreFixture;
import io.elastickv.embedded.internal.shared.CacheRule;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RuleKeeperTest {
    private static final String CACHE = "jcache|uri|name";

    @Test
    void aCacheThatOpensBeforeTheNodeKnowsTheVersionOf040IsInherited(@TempDir Path directory) {
        try (StoreFixture fixture = new StoreFixture(directory)) {
            fixture.openWithOlderMembers();
            fixture.store.blocking().get(StoredRules.keyOf(CACHE));

            RuleKeeper.start(fixture.store, CACHE, null);
            // This read ends after the keeper's read of the same key.
            fixture.store.blocking().get(StoredRules.keyOf(CACHE));
            fixture.router.activated(ClusterVersion.FIFTH);

            await().atMost(Duration.ofSeconds(30))
                    .until(
                            () -> StoredRules.decode(fixture.store.blocking().get(StoredRules.keyOf(CACHE))),
                            CacheRule.INHERITED_UNDECIDED::equals);
        }
    }
}
