package io.elastickv.embedded.internal.transport.diagnostics;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;
import org.jspecify.annotations.Nullable;

/**
 * A read-only MBean that shows the status of a replica. The attribute names are the same as in the {@code RAFT}
 * protocol of jgroups-raft, so that existing dashboards for jgroups-raft can read the attributes (ADR 0048). This class
 * is thread-safe.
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

    private final String node;
    private final Supplier<GroupDiagnosis> current;
    private final Predicate<String> inView;

    /** @param inView tests whether a node is in the JGroups view; a leader outside the view is shown as unknown */
    RaftMBean(String node, Supplier<GroupDiagnosis> current, Predicate<String> inView) {
        this.node = node;
        this.current = current;
        this.inView = inView;
    }

    private static MBeanAttributeInfo attribute(String name, Class<?> type, String description) {
        return new MBeanAttributeInfo(name, type.getName(), description, true, false, false);
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        return new MBeanInfo(RaftMBean.class.getName(), "A replica of a Raft group", ATTRIBUTES, null, null, null);
    }

    @Override
    public AttributeList getAttributes(String[] names) {
        GroupDiagnosis status = current.get();
        AttributeList found = new AttributeList();
        for (String name : names) {
            if (NAMES.contains(name)) {
                found.add(new Attribute(name, valueOf(name, status)));
            }
        }
        return found;
    }

    private @Nullable Object valueOf(String attribute, GroupDiagnosis status) {
        return switch (attribute) {
            case "raft_id" -> node;
            case "role" -> status.leads() ? "Leader" : status.members().contains(node) ? "Follower" : "Learner";
            case "leader" -> status.leader() != null && inView.test(status.leader()) ? status.leader() : null;
            case "current_term" -> status.term();
            case "commit_index" -> status.commitIndex();
            case "last_appended" -> status.lastAppended();
            case "members" -> status.members().toString();
            case "majority" -> status.members().size() / 2 + 1;
            default -> throw new IllegalArgumentException("unknown attribute " + attribute);
        };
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
