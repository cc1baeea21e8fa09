package io.elastickv.embedded.internal.transport;

import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;
import org.jgroups.jmx.ResourceDMBean;

/**
 * A read-only MBean that exposes those attributes of a {@link ShardRaft} that are meaningful in Elastickv.
 * {@code ShardRaft} also inherits settings and operations from the jgroups-raft library, which the MBean does not
 * offer. Changing those settings or calling those operations would have no effect, because {@code ShardRaft} takes no
 * part in consensus. Thread-safe.
 */
final class RaftMBean implements DynamicMBean {

    private static final MBeanAttributeInfo[] ATTRIBUTES = {
        attribute("raft_id", String.class, "The name of this node"),
        attribute("role", String.class, "Leader, Follower or Learner"),
        attribute("leader", String.class, "The node that leads; null if none is known"),
        attribute("current_term", long.class, "The current term"),
        attribute("commit_index", long.class, "Index of the last committed entry"),
        attribute("last_appended", long.class, "Index of the last entry in the log"),
        attribute("members", String.class, "The nodes that vote"),
        attribute("majority", int.class, "How many voters make a majority")
    };

    static final List<String> NAMES =
            Arrays.stream(ATTRIBUTES).map(MBeanAttributeInfo::getName).toList();

    private final Supplier<ShardRaft> current;

    RaftMBean(Supplier<ShardRaft> current) {
        this.current = current;
    }

    private static MBeanAttributeInfo attribute(String name, Class<?> type, String description) {
        return new MBeanAttributeInfo(name, type.getName(), description, true, false, false);
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        return new MBeanInfo(ShardRaft.class.getName(), "A replica of a Raft group", ATTRIBUTES, null, null, null);
    }

    @Override
    public AttributeList getAttributes(String[] names) {
        ResourceDMBean raft = new ResourceDMBean(current.get());
        AttributeList found = new AttributeList();
        for (String name : names) {
            if (NAMES.contains(name)) {
                // Convert objects to strings, because a remote console does not have the JGroups classes.
                Object value = raft.getAttribute(name);
                found.add(new Attribute(name, value == null || value instanceof Number ? value : value.toString()));
            }
        }
        return found;
    }

    @Override
    public Object getAttribute(String name) throws AttributeNotFoundException {
        if (!NAMES.contains(name)) {
            throw new AttributeNotFoundException(name + ": unknown attribute; the attributes are " + NAMES);
        }
        return getAttributes(new String[] {name}).asList().get(0).getValue();
    }

    @Override
    public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
        throw new AttributeNotFoundException(attribute.getName() + " cannot be set");
    }

    @Override
    public AttributeList setAttributes(AttributeList attributes) {
        return new AttributeList();
    }

    @Override
    public Object invoke(String operation, Object[] arguments, String[] signature) throws ReflectionException {
        throw new ReflectionException(
                new NoSuchMethodException(operation),
                "this MBean is read-only; use ClusterAdmin to change the cluster");
    }
}
