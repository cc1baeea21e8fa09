package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Durably records which replicas a node holds. */
public interface ReplicaRecords {

    /** Returns the ID of the data directory. */
    String nodeId();

    /** Returns the path of the data directory. */
    Path path();

    /**
     * Returns the replicas that this node's data directory holds, or null if it has never held any. {@code layout}
     * identifies the cluster to which the replicas must belong.
     *
     * @throws IllegalStateException if the file is damaged or belongs to another directory or cluster
     */
    @Nullable
    HeldReplicas replicas(ClusterLayout layout);

    /**
     * Durably replaces the record.
     *
     * @throws UncheckedIOException if the write fails, in which case either the old or the new record is stored
     */
    void saveReplicas(HeldReplicas replicas);
}
