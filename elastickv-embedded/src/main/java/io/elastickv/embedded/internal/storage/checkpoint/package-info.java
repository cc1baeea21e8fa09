/**
 * The files of checkpoints: how they are written, verified, received from another replica and deleted. docs/formats.md
 * has the bytes.
 */
@NullMarked
package io.elastickv.embedded.internal.storage.checkpoint;

import org.jspecify.annotations.NullMarked;
