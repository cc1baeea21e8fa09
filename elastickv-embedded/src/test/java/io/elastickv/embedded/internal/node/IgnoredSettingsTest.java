package io.elastickv.embedded.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeConfigs;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class IgnoredSettingsTest {

    /** A configuration with one shard and one replica. */
    private final NodeConfig config = NodeConfigs.of("n1", Path.of("data"), StorageKind.HEAP);

    @Test
    void whatCountsOnlyAtTheFormationIsNamedIfItWasChanged() {
        assertThat(IgnoredSettings.of(config, 1, 1)).isEmpty();
        assertThat(IgnoredSettings.of(config, 4, 3))
                .satisfiesExactly(
                        shards -> assertThat(shards).contains("shards = 1 has no effect", "formed with 4"),
                        replicas -> assertThat(replicas)
                                .contains("replicationFactor = 1 has no effect", "setReplicationFactor"));
    }
}
