/**
 * The placement driver, which changes the catalog. The {@code PlacementDriver} executes the planner's proposals and the
 * operators' requests as operations whose steps are stored in the catalog. The driver accesses the cluster through four
 * interfaces: {@code CatalogStore}, {@code Observations}, {@code Actions} and {@code EventSink}.
 *
 * <p>Large because each kind of operation has a class for its steps, and only the driver may call those classes.
 */
@NullMarked
package io.elastickv.embedded.internal.placement.driver;

import org.jspecify.annotations.NullMarked;
