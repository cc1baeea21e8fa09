/**
 * Connects the consensus core of each Raft group to the log, the network and the state machine. An event loop runs many
 * groups. For each group, a {@code ReplicaGroup} performs the actions that the core requests: it writes to the log,
 * sends messages and applies committed entries.
 */
@NullMarked
package io.elastickv.embedded.internal.raft;

import org.jspecify.annotations.NullMarked;
