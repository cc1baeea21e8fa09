/**
 * Connects a node to the placement subsystem. The node follows the catalog, reports its load, and runs the placement
 * driver while it leads the catalog. Start reading at {@code NodePlacement}.
 */
@NullMarked
package io.elastickv.embedded.internal.node.placement;

import org.jspecify.annotations.NullMarked;
