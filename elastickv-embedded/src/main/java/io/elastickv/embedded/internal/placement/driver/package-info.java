/**
 * Changes the catalog. The {@code PlacementDriver} carries out what the planner plans and what operators ask for, as
 * operations in persisted steps. It reaches the cluster through four ports: {@code CatalogStore}, {@code Observations},
 * {@code Actions} and {@code EventSink}.
 *
 * <p>Large because the steps of each kind of operation have a class, and nothing but the driver may call them.
 */
@NullMarked
package io.elastickv.embedded.internal.placement.driver;

import org.jspecify.annotations.NullMarked;
