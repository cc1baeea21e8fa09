package io.elastickv.embedded.internal.node.base;

import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Tracks the known nodes and the latest status of each. Thread-safe. */
public final class Peers {

    /** The attribute with which a disposable node announces how long it may be unreachable, in milliseconds. */
    public static final String DISPOSABLE = "elastickv.disposable";

    /** The attribute of a disposable node that has found a running cluster in its meeting place when it started. */
    public static final String LATECOMER = "elastickv.latecomer";

    /** The attribute in which a node with a meeting place announces whether that place answers. */
    public static final String MEETS = "elastickv.meets";

    /** The period of the status messages. */
    public static final long STATUS_MILLIS = 1_000;

    /** Each peer receives a status within this many periods. */
    private static final int LONGEST_ROUND = 4;

    private static final int FEWEST_STATUSES = 4;
    private static final int UNANSWERED_LIMIT = 3;

    private final String self;
    private final Set<String> reachable = ConcurrentHashMap.newKeySet();
    /** The nodes in {@link #reachable} that are shutting down. */
    private final Set<String> leaving = ConcurrentHashMap.newKeySet();

    private final Map<String, NodeStatus> statuses = new ConcurrentHashMap<>();
    private final Map<String, String> liveDirectories = new ConcurrentHashMap<>();
    private final Map<String, Long> sinceMillis = new ConcurrentHashMap<>();
    private final Map<String, Long> heardMillis = new ConcurrentHashMap<>();
    private final Map<String, Long> roundTripNanos = new ConcurrentHashMap<>();
    private final Map<String, Integer> unansweredStatuses = new ConcurrentHashMap<>();
    private final LongSupplier wallMillis;
    private volatile @Nullable ClusterLayout layout;
    private volatile @Nullable Pace ownPace;
    private volatile boolean latecomer;
    private volatile Set<String> dismissed = Set.of();

    public Peers(String self, LongSupplier wallMillis) {
        this.self = self;
        this.wallMillis = wallMillis;
        sinceMillis.put(self, wallMillis.getAsLong());
    }

    public void layout(ClusterLayout formed) {
        layout = formed;
        for (String node : List.copyOf(sinceMillis.keySet())) {
            if (!isUp(node)) {
                forgetNonMember(node);
            }
        }
    }

    /**
     * Forgets a disconnected node, unless the node is a member of the cluster. Client nodes, which store no data,
     * connect and disconnect frequently, and each client node has a unique name. Remembering all of them would leak
     * memory.
     */
    private void forgetNonMember(String node) {
        ClusterLayout known = layout;
        if (known == null || known.member(node).isEmpty()) {
            statuses.remove(node);
            heardMillis.remove(node);
            if (known != null) {
                sinceMillis.remove(node);
            }
        }
    }

    /** Records whether {@code node} is reachable, and returns whether that is a change. */
    public boolean reachable(String node, boolean isReachable) {
        sinceMillis.put(node, wallMillis.getAsLong());
        leaving.remove(node);
        if (isReachable) {
            return reachable.add(node);
        }
        heardMillis.computeIfPresent(node, (same, heard) -> Math.min(heard, wallMillis.getAsLong()));
        boolean was = reachable.remove(node);
        liveDirectories.remove(node);
        roundTripNanos.remove(node);
        unansweredStatuses.remove(node);
        forgetNonMember(node);
        return was;
    }

    /** Records that {@code node} is shutting down. The node counts as down from this point on. */
    public void leaves(String node) {
        if (reachable.contains(node) && leaving.add(node)) {
            sinceMillis.put(node, wallMillis.getAsLong());
        }
    }

    /** Returns to how many of its peers a node sends an unchanged status in each period. */
    public static int statusesPerPeriod(int peers) {
        return Math.max(FEWEST_STATUSES, (peers + LONGEST_ROUND - 1) / LONGEST_ROUND);
    }

    public void recordStatus(String node, NodeStatus status) {
        statuses.put(node, status);
        // The periods in which the sender serves its other peers do not count as silence.
        int count = reachable.size();
        heardMillis.put(node, wallMillis.getAsLong() + (count - 1) / statusesPerPeriod(count) * STATUS_MILLIS);
        liveDirectories.put(node, status.nodeId());
    }

    /**
     * Returns the identity of the data directory of {@code node}, or null if the node is unreachable or has not sent a
     * status since it connected.
     */
    public @Nullable String liveDirectory(String node) {
        return reachable.contains(node) ? liveDirectories.get(node) : null;
    }

    /** Returns whether {@code node} is reachable and not shutting down. Always true for the local node. */
    public boolean isUp(String node) {
        return node.equals(self) || (reachable.contains(node) && !leaving.contains(node));
    }

    /**
     * Returns when the result of {@link #isUp} last changed, in milliseconds since 1970. For a node that was never
     * seen, returns the time of the first call.
     */
    public long sinceMillis(String node) {
        return sinceMillis.computeIfAbsent(node, unheard -> wallMillis.getAsLong());
    }

    /**
     * Returns the milliseconds since {@code node} last sent its status, or since the local node started if no status
     * has arrived. Only nodes that take part in the cluster send a status.
     */
    public long silentMillis(String node) {
        return node.equals(self)
                ? 0
                : Math.max(0, wallMillis.getAsLong() - heardMillis.getOrDefault(node, sinceMillis(self)));
    }

    /**
     * Returns how long a disposable node may be unreachable, or 0 if the node is not disposable. A node that was never
     * heard from is assumed to have the local node's setting {@code own}.
     */
    public long disposableGraceMillis(String node, long own) {
        NodeStatus status = node.equals(self) ? null : statuses.get(node);
        if (status == null) {
            return own;
        }
        try {
            return Math.max(0, Long.parseLong(status.attributes().getOrDefault(DISPOSABLE, "0")));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /** Returns whether a node has the attribute {@link #LATECOMER}. */
    public boolean isLatecomer(String node) {
        NodeStatus status = statuses.get(node);
        return node.equals(self)
                ? latecomer
                : status != null && status.attributes().containsKey(LATECOMER);
    }

    /** Returns the directory IDs of the other nodes whose last status has the attribute {@link #LATECOMER}. */
    public List<String> latecomerDirectories() {
        return statuses.values().stream()
                .filter(status -> status.attributes().containsKey(LATECOMER))
                .map(NodeStatus::nodeId)
                .toList();
    }

    /** Records that the local node has the attribute {@link #LATECOMER}. */
    public void markAsLatecomer() {
        latecomer = true;
    }

    /** Sets the {@linkplain ReplicaKey#directory directories} without which the cluster continues (ADR 0096). */
    public void dismiss(Collection<String> directories) {
        dismissed = Set.copyOf(directories);
    }

    /** Returns whether the messages of a replica must be ignored. */
    public boolean isDismissedMember(String member) {
        return !dismissed.isEmpty() && dismissed.contains(ReplicaKey.directoryOfMember(member));
    }

    /** Returns whether a node is connected with a dismissed directory. */
    public boolean isDismissed(String node) {
        String directory = dismissed.isEmpty() ? null : liveDirectory(node);
        return directory != null && dismissed.contains(ReplicaKey.directoryOf(directory));
    }

    /** Records how long {@code node} has taken to answer a status. */
    public void recordRoundTrip(String node, long nanos) {
        roundTripNanos.compute(node, (same, old) -> reachable.contains(node) ? nanos : null);
    }

    /** Records whether {@code node} has answered a periodic status. */
    public void recordAnswer(String node, boolean answered) {
        unansweredStatuses.compute(
                node,
                (same, count) ->
                        answered || !reachable.contains(node) ? null : Integer.valueOf(count == null ? 1 : count + 1));
    }

    /**
     * Returns whether a reachable node keeps ignoring this node, as it does if the network works in one direction only.
     */
    public boolean isUnresponsive(String node) {
        return unansweredStatuses.getOrDefault(node, 0) >= UNANSWERED_LIMIT;
    }

    /** Returns the last round trip to {@code node}, or {@link Pace#UNKNOWN}. */
    public long roundTripNanos(String node) {
        return roundTripNanos.getOrDefault(node, Pace.UNKNOWN);
    }

    public void announce(@Nullable Pace pace) {
        ownPace = pace;
    }

    /** Returns the pace that the local node or a reachable node announces, or null. */
    public @Nullable Pace pace(String node) {
        NodeStatus status = liveStatus(node);
        return node.equals(self) ? ownPace : status == null ? null : status.pace();
    }

    /** Returns whether the local node has found itself much slower than the others. */
    public boolean isSlow() {
        return isSlow(self);
    }

    public boolean isSlow(String node) {
        Pace pace = pace(node);
        return pace != null && pace.slow();
    }

    /** Returns the zone that {@code node} reported, or null if the node has not sent a status. */
    public @Nullable String zone(String node) {
        NodeStatus status = statuses.get(node);
        return status == null ? null : status.zone();
    }

    /** Returns the latest status of {@code node}, even if the node is unreachable, or null if there is none. */
    public @Nullable NodeStatus lastStatus(String node) {
        return statuses.get(node);
    }

    /** Returns the latest status that {@code node} sent since it became reachable, or null if there is none. */
    public @Nullable NodeStatus liveStatus(String node) {
        return liveDirectory(node) == null ? null : statuses.get(node);
    }

    /**
     * Returns the highest cluster version that each node supports, for the local node and for every reachable node that
     * has sent a status.
     */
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
     * Returns whether the latest status message of any reachable node mentions the group. A status message mentions a
     * group if the sender leads the group. The message also mentions a group if the sender has a replica of the group
     * but knows no leader.
     */
    public boolean isHeardOf(int group) {
        return reachable.stream()
                .map(statuses::get)
                .anyMatch(status -> status != null && status.shards().containsKey(group));
    }

    /**
     * Returns whether {@code node} is reachable and reports that it leads the group. Reports from before the current
     * connection to the node do not count.
     */
    public boolean leads(String node, int group) {
        NodeStatus status = liveStatus(node);
        NodeStatus.Shard shard = status == null ? null : status.shards().get(group);
        return shard != null && shard.leads();
    }

    /** Returns whether any reachable node knows a catalog revision later than {@code revision}. */
    public boolean isOutdated(long revision) {
        return reachable.stream()
                .map(statuses::get)
                .anyMatch(status -> status != null && status.catalogRevision() > revision);
    }

    /**
     * Returns the other members that may have information which the local node lacks. A member is included in any of
     * these cases:
     *
     * <ul>
     *   <li>The member is unreachable.
     *   <li>The member has not sent a status since it connected.
     *   <li>The member has a newer copy of the cluster's metadata (the catalog) than the revision {@code revision}.
     * </ul>
     */
    public Set<String> withoutCurrentStatus(long revision) {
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

    /** Returns the names of all nodes for which any state is kept, including the local node. */
    Set<String> remembered() {
        Set<String> names = new TreeSet<>(sinceMillis.keySet());
        names.addAll(statuses.keySet());
        names.addAll(liveDirectories.keySet());
        return names;
    }

    /** Returns all other reachable nodes. These are the nodes to notify of changes. */
    public List<String> others() {
        List<String> names = new ArrayList<>(reachable);
        names.remove(self);
        return names;
    }

    /** Returns the other nodes that can take over work: those that are reachable and not shutting down. */
    public List<String> staying() {
        List<String> names = others();
        names.removeAll(leaving);
        return names;
    }

    /** Returns all nodes, ordered by name. */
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
                // This peer is connected but is not in the cluster's member list. If the peer stores data, the peer has
                // either left the cluster or is about to join.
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
