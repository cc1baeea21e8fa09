/**
 * Schedules the checkpoints of a node, and transfers a checkpoint as a snapshot to a replica that is too far behind to
 * catch up from the log (ADR 0008).
 */
@NullMarked
package io.elastickv.embedded.internal.node.checkpoint;

import org.jspecify.annotations.NullMarked;
