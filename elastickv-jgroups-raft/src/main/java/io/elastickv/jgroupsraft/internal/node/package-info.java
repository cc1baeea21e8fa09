/** The node of the jgroups-raft engine: its wiring and life cycle, the founding of the cluster, and administration. */
@NullMarked
package io.elastickv.jgroupsraft.internal.node;

import org.jspecify.annotations.NullMarked;
