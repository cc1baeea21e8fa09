/**
 * When a node writes checkpoints, and how a replica that is too far behind fetches one from another node (ADR 0008).
 */
@NullMarked
package io.elastickv.embedded.internal.node.checkpoint;

import org.jspecify.annotations.NullMarked;
