/**
 * The placement driver, which executes changes such as moving a replica or splitting a shard. The planner proposes
 * these changes, and operators can request them too. {@code PlacementDriver} executes each change as an operation with
 * several steps. The steps are stored in the catalog, the cluster's replicated record of its nodes and shards.
 *
 * <p>The placement driver accesses the cluster through four interfaces: {@code CatalogStore}, {@code Observations},
 * {@code Actions} and {@code EventSink}.
 */
@NullMarked
package io.elastickv.embedded.internal.placement.driver;

import org.jspecify.annotations.NullMarked;
