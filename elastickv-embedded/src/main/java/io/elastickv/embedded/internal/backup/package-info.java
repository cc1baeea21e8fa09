/**
 * Exports and imports backups of the whole cluster. An export takes a consistent snapshot across all shards (a cut),
 * for which the leaders briefly pause writes. It then transfers the data to the requesting node and writes the backup
 * file. An import reads the file and writes its entries to the cluster. This package depends on the shards and the
 * network, but not on how a node is assembled.
 *
 * <p>Large because the exporter, the exporting leaders and the importer share one file format and one protocol.
 */
@NullMarked
package io.elastickv.embedded.internal.backup;

import org.jspecify.annotations.NullMarked;
