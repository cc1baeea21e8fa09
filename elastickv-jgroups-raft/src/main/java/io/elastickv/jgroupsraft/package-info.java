/** A replication engine that runs jgroups-raft on the application's JGroups. */
@NullMarked
package io.elastickv.jgroupsraft;

import org.jspecify.annotations.NullMarked;
