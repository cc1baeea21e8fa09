/**
 * Exports and imports backups of the whole cluster. This package depends on the shards and the network, but not on how
 * a node is assembled.
 *
 * <p>An export first takes a consistent snapshot across all shards, called a cut. The leaders briefly pause writes for
 * the snapshot. The export then transfers the data to the requesting node and writes the backup file. An import reads
 * the file and writes the entries to the cluster.
 */
@NullMarked
package io.elastickv.embedded.internal.backup;

import org.jspecify.annotations.NullMarked;
