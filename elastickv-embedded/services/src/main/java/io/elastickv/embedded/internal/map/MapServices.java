package io.elastickv.embedded.internal.map;

import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.Coordination;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.index.NodeIndexes;
import io.elastickv.embedded.internal.transaction.CallExecutor;
import io.elastickv.embedded.internal.watch.ChangePolls;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The services that all maps of a node share.
 *
 * @param polls polls the shards for the changes that watches deliver
 * @param coordination provides the locks of keys and the ephemeral entries
 * @param backups reads consistent snapshots of maps
 * @param computations the queues in which computations wait after a conflict with another write
 * @param bounds enforces the maximum sizes of bounded maps
 * @param policies this node's copy of the maps' policies
 * @param policyUpdates changes the policies
 * @param threads the node's own threads, which the application cannot block
 * @param functions runs the functions of asynchronous computations that had to wait in a queue
 * @param indexes the secondary indexes that the application has declared on this node
 */
public record MapServices(
        ChangePolls polls,
        Coordination coordination,
        Backups backups,
        CallExecutor computations,
        SizeBounds bounds,
        MapPolicies policies,
        PolicyUpdates policyUpdates,
        Executor threads,
        Executor functions,
        NodeIndexes indexes) {

    /** Returns the map that contains a key of the store, or null if no map can contain the key. */
    public @Nullable StoreMap<Bytes, Bytes> mapOf(Store store, Bytes storeKey) {
        MapFormat<Bytes, Bytes> format = MapFormat.ofKey(storeKey);
        return format == null ? null : new StoreMap<>(store, this, format);
    }
}
