/**
 * jgroups-raft's RAFT and ELECTION protocols with the overrides that make them safe (ADR 0049).
 * {@link io.elastickv.jgroupsraft.internal.protocol.SafeRaft} is the entry point.
 *
 * <p>This package is large because replication, elections, member changes and snapshots all work on the state of one
 * protocol, which stays package-private.
 */
@NullMarked
package io.elastickv.jgroupsraft.internal.protocol;

import org.jspecify.annotations.NullMarked;
