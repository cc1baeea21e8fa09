/**
 * jgroups-raft's RAFT and ELECTION protocols with the overrides that make them safe (ADR 0049).
 * {@link io.elastickv.jgroupsraft.internal.protocol.SafeRaft} is the entry point.
 */
@NullMarked
package io.elastickv.jgroupsraft.internal.protocol;

import org.jspecify.annotations.NullMarked;
