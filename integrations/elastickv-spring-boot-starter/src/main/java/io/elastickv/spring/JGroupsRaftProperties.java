package io.elastickv.spring;

import io.elastickv.embedded.Elastickv;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.ClassUtils;

/**
 * The settings of the jgroups-raft engine. The module of that engine is optional, so only {@link Engine} refers to it.
 *
 * @param members Names of the founding members. Setting this property selects the jgroups-raft engine, which needs the
 *     dependency elastickv-jgroups-raft.
 * @param stack File or class path resource with a JGroups XML configuration. Default: a TCP stack on the node's port.
 * @param clusterName Name of the JGroups cluster. Default: elastickv.
 */
record JGroupsRaftProperties(
        @DefaultValue List<String> members,
        @Nullable String stack,
        @Nullable String clusterName) {

    /** Selects the engine, unless no property is set. An empty variable can therefore leave the default engine. */
    void applyTo(Elastickv builder) {
        if (members.isEmpty() && stack == null && clusterName == null) {
            return;
        }
        if (members.isEmpty()) {
            throw new IllegalArgumentException(
                    "jgroups-raft.members is not set; list the names of the founding members, such as a,b,c");
        }
        if (!ClassUtils.isPresent(
                "io.elastickv.jgroupsraft.JGroupsRaft", JGroupsRaftProperties.class.getClassLoader())) {
            throw new IllegalArgumentException("jgroups-raft.members needs the dependency"
                    + " io.elastickv:elastickv-jgroups-raft; add it, or remove the property");
        }
        Engine.select(this, builder);
    }

    private static final class Engine {
        static void select(JGroupsRaftProperties properties, Elastickv builder) {
            JGroupsRaft engine = JGroupsRaft.members(properties.members);
            if (properties.stack != null) {
                engine = engine.stack(properties.stack);
            }
            if (properties.clusterName != null) {
                engine = engine.clusterName(properties.clusterName);
            }
            builder.replication(engine);
        }
    }
}
