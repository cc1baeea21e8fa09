/**
 * A node's part in the placement: it follows the catalog, reports its load, and runs the driver while it leads the
 * catalog. Start at {@code NodePlacement}.
 */
@NullMarked
package io.elastickv.embedded.internal.node.placement;

import org.jspecify.annotations.NullMarked;
