package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.memory.StorageChoice;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Creates node configurations for tests of a node's parts. */
public final class NodeConfigs {

    private NodeConfigs() {}

    /**
     * Returns the configuration of a single-node cluster with its data in {@code directory} and no placement driver.
     */
    public static NodeConfig of(String name, Path directory, StorageKind storage) {
        return of(name, directory, storage, false);
    }

    /** Like {@link #of(String, Path, StorageKind)}, but the operator may have accepted data loss. */
    public static NodeConfig of(String name, Path directory, StorageKind storage, boolean acceptMemoryLoss) {
        return new NodeConfig(
                name,
                Map.of(),
                Map.of(),
                map -> Optional.empty(),
                new NodeConfig.Network(
                        new PeerAddress("127.0.0.1", 1),
                        new PeerAddress("127.0.0.1", 1),
                        new NodeConfig.Contacts(List.of(), List.of(), null, null),
                        null,
                        0,
                        LinkFilter.OPEN),
                new NodeConfig.Storage(
                        directory,
                        SyncMode.FSYNC,
                        storage,
                        StorageChoice.CONFIGURED,
                        false,
                        null,
                        acceptMemoryLoss,
                        1 << 20,
                        CheckpointPolicy.DEFAULT,
                        NodeConfig.DEFAULT_SNAPSHOT_BYTES_PER_SECOND,
                        Duration.ofHours(1)),
                new NodeConfig.Consensus(Duration.ofSeconds(1), false, 1, ClusterVersion.CURRENT),
                new NodeConfig.Calls(Duration.ofSeconds(1), 10, 1_000, null),
                new NodeConfig.Placement("", "", 1, 1, 1_000, false, NodeConfig.Driving.OFF, null),
                NodeConfig.Deployment.DEFAULT,
                NodeEnvironment.REAL,
                System::currentTimeMillis);
    }
}
