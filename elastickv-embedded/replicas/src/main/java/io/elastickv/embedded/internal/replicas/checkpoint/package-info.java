/**
 * Schedules the checkpoints of a node, and transfers checkpoints between nodes. A replica that is too far behind to
 * catch up from the log receives a checkpoint as its Raft snapshot (ADR 0008).
 *
 * <p>{@code CheckpointPolicy} in {@code node.base} says when a checkpoint is due, and {@code Checkpointer} picks the
 * next group.
 */
@NullMarked
package io.elastickv.embedded.internal.replicas.checkpoint;

import org.jspecify.annotations.NullMarked;
