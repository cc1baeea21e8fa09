/**
 * Connects an engine's log to the state machine: batches commands into log entries, applies committed entries, serves
 * linearizable reads, and manages checkpoints and snapshots.
 */
@NullMarked
package io.elastickv.embedded.internal.engine.replica;

import org.jspecify.annotations.NullMarked;
