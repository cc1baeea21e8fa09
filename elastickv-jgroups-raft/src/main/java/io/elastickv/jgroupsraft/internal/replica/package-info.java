/**
 * Connects jgroups-raft's log to the shared state machine: batches commands into log entries, applies committed
 * entries, serves linearizable reads, and manages checkpoints and snapshots.
 */
@NullMarked
package io.elastickv.jgroupsraft.internal.replica;

import org.jspecify.annotations.NullMarked;
