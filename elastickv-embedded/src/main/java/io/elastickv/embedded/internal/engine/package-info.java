/**
 * Defines the seam between a node and a replication engine that replicates one shard.
 *
 * <p>The engine implements {@code ConsensusEngine}, which supplies the network ({@code BatchingRpc}), the list of nodes
 * ({@code EngineRoster}) and the replicated log ({@code ConsensusProtocol}). The engine calls the node through
 * {@code EngineHost} and {@code ReplicatedState}. The records in this package are the values that cross the seam.
 *
 * <p>No JGroups type may cross the seam, because the jar of elastickv-embedded relocates JGroups.
 */
@NullMarked
package io.elastickv.embedded.internal.engine;

import org.jspecify.annotations.NullMarked;
