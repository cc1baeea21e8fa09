/**
 * Which nodes and shards there are, and what is being done to them. {@code ClusterLayout} says how a cluster was
 * formed. From then on a {@code CatalogState} does, which a Raft group of its own keeps.
 */
@NullMarked
package io.elastickv.embedded.internal.placement.catalog;

import org.jspecify.annotations.NullMarked;
