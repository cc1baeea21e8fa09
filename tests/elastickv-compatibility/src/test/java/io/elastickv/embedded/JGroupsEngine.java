package io.elastickv.embedded;

import io.elastickv.jgroupsraft.JGroupsRaft;
import java.util.List;

/** Selects the jgroups-raft engine. The class is not registered as a service, so each test chooses its engine. */
final class JGroupsEngine implements TestEngine {
    @Override
    public void select(Elastickv builder, List<String> members) {
        builder.replication(JGroupsRaft.members(members.toArray(String[]::new)));
    }
}
