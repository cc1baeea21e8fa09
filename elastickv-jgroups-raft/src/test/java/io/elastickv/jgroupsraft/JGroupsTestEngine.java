package io.elastickv.jgroupsraft;

import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.TestEngine;
import java.util.List;

/**
 * Runs test clusters on jgroups-raft with the default stack. This class is registered as a service, so the tests that
 * this module shares with {@code elastickv-embedded} use it too.
 */
public final class JGroupsTestEngine implements TestEngine {

    /** Returns a builder for a cluster on jgroups-raft. All nodes of the cluster are founding members. */
    public static LocalCluster.Builder cluster() {
        return LocalCluster.builder().engine(new JGroupsTestEngine()).requestTimeout(NamedNodes.PATIENCE);
    }

    @Override
    public void select(Elastickv builder, List<String> members) {
        builder.replication(JGroupsRaft.members(members.toArray(String[]::new)));
    }
}
