package io.elastickv.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.embedded.LocalCluster;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("extended")
class ShedLockComplianceIT extends AbstractExtensibleLockProviderIntegrationTest {
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(2).shards(2).startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Override
    protected ExtensibleLockProvider getLockProvider() {
        return new ElastickvLockProvider(cluster.node(0));
    }

    @Override
    protected void assertUnlocked(String name) {
        assertThat(holder(name)).isEmpty();
    }

    @Override
    protected void assertLocked(String name) {
        assertThat(holder(name)).isPresent();
    }

    private static Optional<String> holder(String name) {
        return cluster.node(1).map("shedlock", Codecs.utf8(), Codecs.utf8()).get(name);
    }
}
