package io.elastickv.redis.internal.topology;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.shared.Hashes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A snapshot of one node's view of the cluster, expressed in the model of Redis Cluster. Immutable.
 *
 * <p>The topology lists only the nodes whose Redis address is known. If a shard has no known leader with a known
 * address, another node is reported as the owner of the shard's slots. All nodes choose this substitute by the same
 * rule. A substitute is safe, because every node accepts any command and forwards it if necessary.
 *
 * <p>A Redis node is either a master or a replica, whereas an Elastickv node can lead some shards and follow others.
 * The roles are therefore mapped as follows:
 *
 * <ul>
 *   <li>A node that leads at least one shard is reported as a master, and owns the slots of the shards that it leads.
 *   <li>A node that leads no shard is reported as a Redis replica, which needs exactly one master. The topology takes
 *       the first shard that the node follows, and reports that shard's leader as the master.
 * </ul>
 *
 * <p>Some clients require every Redis master to have a replica, but a node that leads a shard is always reported as a
 * master. If all nodes lead shards, no node is left to report as a replica. For those clients, {@link #followers()}
 * provides extra entries, in which the same nodes appear as replicas under different IDs.
 *
 * @param self the local node
 * @param nodes all nodes whose adapter address is known, including the local node
 * @param followers one entry "A is a Redis replica of B" for each node A that follows a node B in at least one shard,
 *     unless {@code nodes} already lists A as B's replica. Clients can safely read from these pretended replicas,
 *     because any node can serve reads of any key.
 * @param shards all shards, sorted by their first slot
 * @param complete whether every slot has a leader
 * @param assignedSlots the number of slots that are assigned to a shard
 * @param servedSlots the number of slots whose shard has a leader
 * @param epoch the highest Raft term of any shard
 */
public record Topology(
        Node self,
        List<Node> nodes,
        List<Node> followers,
        List<Shard> shards,
        boolean complete,
        int assignedSlots,
        int servedSlots,
        long epoch) {

    /**
     * A node that runs an adapter.
     *
     * @param name the node's name in the cluster
     * @param id 40 hexadecimal digits, which depend only on the name
     * @param host the advertised host of the node's adapter
     * @param port the advertised port of the node's adapter
     * @param master the ID of this node's master, or empty if this node is a master
     * @param slots the sorted ranges of the slots that the node leads, with adjacent ranges merged
     * @param epoch the highest Raft term among the shards that the node leads
     */
    public record Node(
            String name,
            String id,
            String host,
            int port,
            Optional<String> master,
            List<SlotRange> slots,
            long epoch) {}

    /**
     * A shard as Redis clients see it.
     *
     * @param slots the shard's slot ranges, in ascending order
     * @param master the node to which clients should send the shard's commands
     * @param replicas the nodes that are reported as replicas of the master. A node that is itself a master is never
     *     listed here, because clients would then reject the whole reply.
     */
    public record Shard(List<SlotRange> slots, Node master, List<Node> replicas) {}

    /**
     * Returns the topology that {@code cluster} currently reports.
     *
     * @param attribute the node attribute that publishes each adapter's {@code host:port}
     * @param selfHost the advertised host of this node's adapter
     * @param selfPort the advertised port of this node's adapter
     */
    public static Topology of(ClusterView cluster, String attribute, String selfHost, int selfPort) {
        String selfName = cluster.localNode();
        Map<String, Address> addresses = new LinkedHashMap<>();
        for (NodeInfo info : cluster.nodes()) {
            Address address = info.name().equals(selfName)
                    ? new Address(selfHost, selfPort)
                    : Address.parse(info.attributes().get(attribute));
            if (address != null
                    && (info.state() == NodeInfo.State.UP || info.name().equals(selfName))) {
                addresses.put(info.name(), address);
            }
        }
        addresses.putIfAbsent(selfName, new Address(selfHost, selfPort));

        List<ShardInfo> infos = cluster.shards();
        Map<String, List<SlotRange>> led = new LinkedHashMap<>();
        Map<String, Long> terms = new LinkedHashMap<>();
        int assigned = 0;
        int served = 0;
        long latest = 0;
        for (ShardInfo shard : infos) {
            String master = master(shard, addresses);
            led.computeIfAbsent(master, name -> new ArrayList<>()).addAll(shard.slots());
            terms.merge(master, shard.term(), Math::max);
            latest = Math.max(latest, shard.term());
            int slots = shard.slots().stream().mapToInt(SlotRange::size).sum();
            assigned += slots;
            served += shard.leader().isPresent() ? slots : 0;
        }

        Map<String, Node> nodes = new LinkedHashMap<>();
        addresses.forEach((name, address) -> nodes.put(
                name,
                new Node(
                        name,
                        id(name),
                        address.host(),
                        address.port(),
                        led.containsKey(name) ? Optional.empty() : followed(name, infos, addresses),
                        merge(led.getOrDefault(name, List.of())),
                        terms.getOrDefault(name, 0L))));

        List<Shard> shards = new ArrayList<>();
        Map<String, Node> followers = new LinkedHashMap<>();
        for (ShardInfo info : infos) {
            Node master = Objects.requireNonNull(nodes.get(master(info, addresses)));
            for (String replica : info.replicas()) {
                Node node = nodes.get(replica);
                if (node != null && !node.equals(master) && !isReplica(node, master)) {
                    followers.computeIfAbsent(
                            node.name() + " following " + master.name(), label -> following(node, master, label));
                }
            }
            if (!info.slots().isEmpty()) {
                List<Node> replicas = nodes.values().stream()
                        .filter(node -> isReplica(node, master))
                        .toList();
                shards.add(new Shard(merge(info.slots()), master, replicas));
            }
        }
        shards.sort(Comparator.comparingInt(shard -> shard.slots().get(0).first()));
        return new Topology(
                Objects.requireNonNull(nodes.get(selfName)),
                List.copyOf(nodes.values()),
                List.copyOf(followers.values()),
                List.copyOf(shards),
                served == io.elastickv.api.KeySlot.COUNT,
                assigned,
                served,
                latest);
    }

    private static boolean isReplica(Node node, Node master) {
        return node.master().filter(master.id()::equals).isPresent();
    }

    private static Node following(Node node, Node master, String label) {
        return new Node(
                node.name(), id(label), node.host(), node.port(), Optional.of(master.id()), List.of(), master.epoch());
    }

    private static String master(ShardInfo shard, Map<String, Address> addresses) {
        return shard.leader()
                .filter(addresses::containsKey)
                .orElseGet(() -> addresses.keySet().stream()
                        .sorted()
                        .skip(shard.id() % addresses.size())
                        .findFirst()
                        .orElseThrow());
    }

    /**
     * For a node that leads no shard, returns the ID of the Redis master that the node is reported to replicate. The
     * result is empty if the node stores no replica of any shard.
     */
    private static Optional<String> followed(String name, List<ShardInfo> shards, Map<String, Address> addresses) {
        for (ShardInfo shard : shards) {
            if (shard.replicas().contains(name)) {
                return Optional.of(id(master(shard, addresses)));
            }
        }
        return Optional.empty();
    }

    private static List<SlotRange> merge(List<SlotRange> ranges) {
        List<SlotRange> sorted = new ArrayList<>(ranges);
        sorted.sort(Comparator.comparingInt(SlotRange::first));
        List<SlotRange> merged = new ArrayList<>();
        for (SlotRange range : sorted) {
            int last = merged.size() - 1;
            if (last >= 0 && merged.get(last).last() + 1 == range.first()) {
                merged.set(last, new SlotRange(merged.get(last).first(), range.last()));
            } else {
                merged.add(range);
            }
        }
        return List.copyOf(merged);
    }

    /** Returns the Redis node ID for a name, which is the name's SHA-1 hash. */
    public static String id(String name) {
        return HexFormat.of().formatHex(Hashes.sha1().digest(name.getBytes(UTF_8)));
    }

    /** Returns the slots that the local node leads or, if the node is reported as a replica, that its master leads. */
    public List<SlotRange> listedSlots() {
        String master = self.master().orElse(self.id());
        return nodes.stream()
                .filter(node -> node.id().equals(master))
                .flatMap(node -> node.slots().stream())
                .toList();
    }
}
