/**
 * The cluster's metadata, which lists the nodes, the shards and the placement operations. {@code ClusterLayout}
 * describes how the cluster was formed. {@code CatalogState} describes the current state and is stored in a dedicated
 * Raft group, the catalog.
 */
@NullMarked
package io.elastickv.embedded.internal.placement.catalog;

import org.jspecify.annotations.NullMarked;
