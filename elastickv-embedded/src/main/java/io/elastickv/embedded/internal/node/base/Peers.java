package io.elastickv.embedded.internal.node.base;

import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The known nodes, with the last status of each. Thread-safe. */
public final class Peers {

    private final String self;
    private final Set<String> reachable = ConcurrentHashMap.newKeySet();
    /** Those of {@link #reachable} that are being closed. */
    private final Set<String> leaving = ConcurrentHashMap.newKeySet();

    private final Map<String, NodeStatus> statuses = new ConcurrentHashMap<>();
    private final Map<String, String> liveDirectories = new ConcurrentHashMap<>();
    private final Map<String, Long> sinceMillis = new ConcurrentHashMap<>();
    private final Map<String, Long> heardMillis = new ConcurrentHashMap<>();
    private final LongSupplier wallMillis;
    private volatile @Nullable ClusterLayout layout;

    public Peers(String self, LongSupplier wallMillis) {
        this.self = self;
        this.wallMillis = wallMillis;
        sinceMillis.put(self, wallMillis.getAsLong());
    }

    public void layout(ClusterLayout formed) {
        layout = formed;
        for (String node : List.copyOf(sinceMillis.keySet())) {
            if (!isUp(node)) {
                forgetStranger(node);
            }
        }
    }

    /** Clients without storage come and go, each with a name of its own: nothing is kept of one that has gone. */
    private void forgetStranger(String node) {
        ClusterLayout known = layout;
        if (known == null || known.member(node).isEmpty()) {
            statuses.remove(node);
            heardMillis.remove(node);
            if (known != null) {
                sinceMillis.remove(node);
            }
        }
    }

    /** Notes whether {@code node} is reachable; returns whether that is news. */
    public boolean reachable(String node, boolean isReachable) {
        sinceMillis.put(node, wallMillis.getAsLong());
        leaving.remove(node);
        if (isReachable) {
            return reachable.add(node);
        }
        boolean was = reachable.remove(node);
        liveDirectories.remove(node);
        forgetStranger(node);
        return was;
    }

    /** The node is being closed: it counts as down already. */
    public void leaves(String node) {
        if (reachable.contains(node) && leaving.add(node)) {
            sinceMillis.put(node, wallMillis.getAsLong());
        }
    }

    public void heard(String node, NodeStatus status) {
        statuses.put(node, status);
        heardMillis.put(node, wallMillis.getAsLong());
        liveDirectories.put(node, status.nodeId());
    }

    /** The data directory with which {@code node} is reachable; null if it is not, or has not said yet. */
    public @Nullable String liveDirectory(String node) {
        return reachable.contains(node) ? liveDirectories.get(node) : null;
    }

    /** Whether {@code node} is reachable now and not being closed; it is itself. */
    public boolean isUp(String node) {
        return node.equals(self) || (reachable.contains(node) && !leaving.contains(node));
    }

    /** Since when {@link #isUp} is as it is, in milliseconds since 1970; since now if it was never heard. */
    public long sinceMillis(String node) {
        return sinceMillis.computeIfAbsent(node, unheard -> wallMillis.getAsLong());
    }

    /**
     * For how long {@code node} has not told its status, which only those do that take part; at most since the start.
     */
    public long silentMillis(String node) {
        return node.equals(self) ? 0 : wallMillis.getAsLong() - heardMillis.getOrDefault(node, sinceMillis(self));
    }

    /** The zone that {@code node} says it is in; null if it has not said anything. */
    public @Nullable String zone(String node) {
        NodeStatus status = statuses.get(node);
        return status == null ? null : status.zone();
    }

    /** What {@code node} has said since it became reachable; null if nothing. */
    public @Nullable NodeStatus liveStatus(String node) {
        return liveDirectory(node) == null ? null : statuses.get(node);
    }

    /** The cluster versions that this node and those that are heard would let be activated. */
    public Map<String, Integer> versions(int own) {
        Map<String, Integer> versions = new TreeMap<>(Map.of(self, own));
        for (String node : others()) {
            NodeStatus status = liveStatus(node);
            if (status != null) {
                versions.put(node, status.version());
            }
        }
        return versions;
    }

    /**
     * Whether a node that is reachable said last that it leads the group, or that it has a replica of it and knows no
     * leader.
     */
    public boolean isHeardOf(int group) {
        return reachable.stream()
                .map(statuses::get)
                .anyMatch(status -> status != null && status.shards().containsKey(group));
    }

    /** Whether {@code node} is reachable, and has said since that it leads the group. */
    public boolean leads(String node, int group) {
        NodeStatus status = liveStatus(node);
        NodeStatus.Shard shard = status == null ? null : status.shards().get(group);
        return shard != null && shard.leads();
    }

    /** Whether a node that is reachable knows a later revision of the catalog. */
    public boolean isOutdated(long revision) {
        return reachable.stream()
                .map(statuses::get)
                .anyMatch(status -> status != null && status.catalogRevision() > revision);
    }

    /**
     * The other members that cannot be reached, or have not said anything since they can, or know a later revision of
     * the catalog than {@code revision}: they may know what this node does not.
     */
    public Set<String> unheard(long revision) {
        Set<String> unheard = new TreeSet<>();
        ClusterLayout known = layout;
        if (known != null) {
            for (Member member : known.members()) {
                String name = member.name();
                NodeStatus status = liveStatus(name);
                if (!name.equals(self) && (status == null || status.catalogRevision() > revision)) {
                    unheard.add(name);
                }
            }
        }
        return unheard;
    }

    /** The nodes of which anything is remembered, this one included. */
    Set<String> remembered() {
        Set<String> names = new TreeSet<>(sinceMillis.keySet());
        names.addAll(statuses.keySet());
        names.addAll(liveDirectories.keySet());
        return names;
    }

    /** The nodes to tell of changes: all that are reachable. */
    public List<String> others() {
        List<String> names = new ArrayList<>(reachable);
        names.remove(self);
        return names;
    }

    /** The other nodes that may be given something: all that are reachable and not being closed. */
    public List<String> staying() {
        List<String> names = others();
        names.removeAll(leaving);
        return names;
    }

    /** All nodes, ordered by name. */
    public List<NodeInfo> nodes(NodeStatus own) {
        Map<String, NodeInfo> nodes = new TreeMap<>();
        ClusterLayout known = layout;
        if (known != null) {
            for (Member member : known.members()) {
                nodes.put(member.name(), info(member.name(), member.address(), true, statuses.get(member.name())));
            }
        }
        Set<String> connected = new TreeSet<>(reachable);
        for (String name : connected) {
            NodeStatus status = statuses.get(name);
            if (!nodes.containsKey(name) && status != null) {
                // One that stores data and is not in the layout has left, or is about to join.
                nodes.put(name, info(name, status.address(), known == null && !status.storageless(), status));
            }
        }
        nodes.put(
                self,
                new NodeInfo(
                        self,
                        own.address(),
                        known == null ? !own.storageless() : known.member(self).isPresent(),
                        NodeInfo.State.UP,
                        Collections.unmodifiableMap(own.attributes())));
        return List.copyOf(nodes.values());
    }

    private NodeInfo info(String name, String address, boolean member, @Nullable NodeStatus status) {
        boolean up = reachable.contains(name);
        Map<String, String> attributes =
                up && status != null ? Collections.unmodifiableMap(status.attributes()) : Map.of();
        return new NodeInfo(
                name,
                up && status != null ? status.address() : address,
                member,
                up ? NodeInfo.State.UP : NodeInfo.State.DOWN,
                attributes);
    }
}
