package io.elastickv.embedded.internal.shared;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.CollectionInfo;
import java.time.Duration;
import java.util.List;

/** A {@link ClusterAdmin} that can list collections for periodic monitoring without waking idle shards. */
public interface CollectionSampler {

    /**
     * Returns the same list as {@link ClusterAdmin#collections}, but reads from any replica, so the result may miss
     * recent changes. Only counting the messages of a work queue needs the leader, and wakes the shard of that queue.
     */
    List<CollectionInfo> sampleCollections(int limitPerKind, Duration timeout);
}
