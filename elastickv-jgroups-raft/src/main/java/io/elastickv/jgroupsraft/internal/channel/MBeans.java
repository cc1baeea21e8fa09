package io.elastickv.jgroupsraft.internal.channel;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import javax.management.InstanceAlreadyExistsException;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkProtocol;
import org.jgroups.fork.ForkProtocolStack;
import org.jgroups.stack.Protocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a node's JGroups channel and protocols in JMX. The MBean names are JGroups' usual names plus the key
 * {@code node}. If the channel belongs to the application, only the protocols that the node has added are registered.
 * Not thread-safe.
 */
final class MBeans implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MBeans.class);

    private final String node;
    private final String keys;
    private final List<ObjectName> registered = new ArrayList<>();

    public MBeans(String node, String clusterName) {
        this.node = node;
        this.keys = ",cluster=" + ObjectName.quote(clusterName) + ",node=" + node;
    }

    public void register(JChannel channel) {
        try {
            if (!(channel.getProtocolStack() instanceof ForkProtocolStack)) {
                register("jgroups:type=channel" + keys, channel);
            }
            for (Protocol protocol : channel.getProtocolStack().getProtocols()) {
                if (!(protocol instanceof ForkProtocol)) {
                    register("jgroups:type=protocol" + keys + ",protocol=" + protocol.getName(), protocol);
                }
            }
        } catch (JMException | RuntimeException e) {
            LOG.warn("node {}: the JGroups stack could not be registered in JMX; the node runs without it", node, e);
        }
    }

    private void register(String name, Object resource) throws JMException {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        RemotableMBean bean = new RemotableMBean(resource);
        // One JVM may run nodes with the same name in different clusters.
        for (int instance = 1; ; instance++) {
            ObjectName candidate = new ObjectName(instance == 1 ? name : name + ",instance=" + instance);
            try {
                registered.add(server.registerMBean(bean, candidate).getObjectName());
                return;
            } catch (InstanceAlreadyExistsException e) {
                LOG.trace("node {}: the name {} is taken", node, candidate, e);
            }
        }
    }

    @Override
    public void close() {
        for (ObjectName name : registered) {
            try {
                ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
            } catch (JMException e) {
                LOG.debug("node {}: the MBean {} was already unregistered", node, name, e);
            }
        }
        registered.clear();
    }
}
