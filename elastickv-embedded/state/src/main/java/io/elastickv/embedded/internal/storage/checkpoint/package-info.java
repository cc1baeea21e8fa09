/**
 * Writes, verifies and deletes checkpoint files, and stores the snapshots that other replicas send. A checkpoint is a
 * replica's state on disk. The file formats are described in docs/formats.md.
 */
@NullMarked
package io.elastickv.embedded.internal.storage.checkpoint;

import org.jspecify.annotations.NullMarked;
