package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Stores durably which replicas a node holds. */
public interface ReplicaRecords {

    /** The identity of the directory. */
    String nodeId();

    /** Where it is. */
    Path path();

    /**
     * The replicas that it holds, as part of {@code layout}; null if it never held any of that cluster.
     *
     * @throws IllegalStateException if the file is damaged, or of another directory or cluster
     */
    @Nullable
    HeldReplicas replicas(ClusterLayout layout);

    /**
     * Keeps them.
     *
     * @throws UncheckedIOException if they cannot be written; then the former ones may be kept, or these
     */
    void saveReplicas(HeldReplicas replicas);
}
