/**
 * Connects a node to the subsystem that splits, merges and moves shards. The node reports its load and tracks the
 * changes to the catalog, which is the Raft group that stores the cluster's metadata. While the node leads the catalog,
 * it also runs the placement driver, which carries out the splits, merges and moves. Start reading at
 * {@code NodePlacement}.
 */
@NullMarked
package io.elastickv.embedded.internal.node.placement;

import org.jspecify.annotations.NullMarked;
