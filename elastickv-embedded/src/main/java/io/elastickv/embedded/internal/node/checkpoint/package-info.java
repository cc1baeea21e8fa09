/**
 * Schedules the checkpoints of a node, and transfers checkpoints between nodes. A replica that is too far behind to
 * catch up from the log receives a checkpoint as its Raft snapshot (ADR 0008).
 */
@NullMarked
package io.elastickv.embedded.internal.node.checkpoint;

import org.jspecify.annotations.NullMarked;
