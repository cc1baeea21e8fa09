/**
 * A replication engine that runs subclasses of jgroups-raft's protocols on the application's JGroups. Start with
 * {@link io.elastickv.jgroupsraft.JGroupsRaft}.
 */
@NullMarked
package io.elastickv.jgroupsraft;

import org.jspecify.annotations.NullMarked;
