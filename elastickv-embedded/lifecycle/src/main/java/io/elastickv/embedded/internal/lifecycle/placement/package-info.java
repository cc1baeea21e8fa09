/**
 * Connects a node to the subsystem that splits, merges and moves shards. Start reading at {@code NodePlacement}.
 *
 * <p>Every node reports its load and tracks the changes to the catalog, which is the Raft group that stores the
 * cluster's metadata. The node that leads the catalog also runs the placement driver, which carries out the splits,
 * merges and moves.
 */
@NullMarked
package io.elastickv.embedded.internal.lifecycle.placement;

import org.jspecify.annotations.NullMarked;
