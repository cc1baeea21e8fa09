package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.CatalogFile;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Makes states that were restored from the shipped log the first replicas of a new cluster. Thread-safe. */
public final class RestoredReplicas implements AutoCloseable {
    private final NodeParts parts;
    private final Map<Integer, ShardStateMachine> waiting = new ConcurrentHashMap<>();
    private volatile boolean closed;

    RestoredReplicas(NodeParts parts) {
        this.parts = parts;
    }

    /** Returns an empty state machine in the node's storage, into which a snapshot can be loaded. */
    public ShardStateMachine newMachine(int group) {
        return parts.stores().newMachine(group, 1, SlotRanges.of(0, 0));
    }

    /**
     * Writes the data directory as if the node had always held these states, and takes ownership of them. Blocks.
     *
     * @param layout a cluster whose only member is this node, and which the node opens next
     */
    public void adopt(ClusterLayout layout, CatalogState catalog, Map<Integer, ShardStateMachine> machines)
            throws IOException {
        own(machines);
        NodeDirectory directory = parts.directory();
        Configuration alone = SplitOrigin.initial(layout, Catalog.placement(layout));
        HeldReplicas held = HeldReplicas.initial(layout, parts.config().name(), directory.nodeId());
        for (ShardPlacement initial : layout.placements()) {
            if (!machines.containsKey(initial.id())) {
                // A shard that has stayed in the shipped log may get a replica later, but never its empty first one.
                held = held.without(
                        initial.id(), catalog.shards().containsKey(initial.id()) ? 0 : ReplicaRegister.FOR_GOOD);
            }
        }
        for (CatalogShard shard : catalog.shards().values()) {
            if (held.key(shard.id()) == null && machines.containsKey(shard.id())) {
                held = held.with(
                        new SplitOrigin(shard.id(), SplitOrigin.RESTORED, shard.epoch(), List.of(shard.slots()), alone),
                        ReplicaKey.initial(directory.nodeId()));
            }
        }
        // The layout precedes the data, so that a partly written directory can never join another cluster.
        directory.saveReplicas(held);
        directory.saveLayout(layout);
        directory.requireVersion(catalog.settings().version());
        new CatalogFile(directory.files(), directory.path(), layout.clusterIdText()).save(catalog);
        for (int group : machines.keySet()) {
            writeCheckpoint(group, SplitHost.FIRST_TERM, alone);
        }
        ShardRecovery.beginAfter(machines.values(), alone, parts.log());
    }

    /** Takes ownership of states, from which the next replicas of their groups start. */
    void own(Map<Integer, ShardStateMachine> machines) throws IOException {
        waiting.putAll(machines);
        if (closed) {
            close();
            throw new IOException("the node is closed");
        }
    }

    void writeCheckpoint(int group, long term, Configuration members) throws IOException {
        ShardStateMachine machine = waiting.get(group);
        if (machine == null) {
            throw new IOException("the node is closed");
        }
        try (StateCapture state = machine.beginCheckpoint()) {
            CheckpointDirectory.open(
                            parts.directory().files(), parts.directory().checkpoints(group), group)
                    .write(state, term, members.encode());
        }
    }

    /** Hands over the adopted state of a group, which saves loading its checkpoint. Returns null if there is none. */
    @Nullable
    ShardStateMachine take(int group) {
        return waiting.remove(group);
    }

    /** Frees the states that have not become replicas. */
    @Override
    public void close() {
        closed = true;
        waiting.keySet().forEach(group -> Optional.ofNullable(take(group)).ifPresent(ShardStateMachine::close));
    }
}
