package io.elastickv.redis.internal.topology;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The cluster in the terms of Redis Cluster, as one node sees it at one moment. Only nodes whose adapter's address is
 * known are in it. Slots whose leader is not known, or not by address, are given to one of the others, the same in the
 * eyes of all: any node takes any command and forwards it.
 *
 * <p>Redis knows masters, with slots, and replicas, of one master each; here a node may lead some shards and follow in
 * others. One that leads any slot is a master of all slots that it leads, and one that leads none is a replica of the
 * leader of the first shard that it follows. Where every node leads something, no master has replicas
 * ({@link #followers()} are for a client that insists on some). Immutable.
 */
public final class Topology {

    /**
     * A node with an adapter.
     *
     * @param name the node's name in the cluster
     * @param id 40 hexadecimal digits, the same for the same name forever
     * @param host where its adapter is reached
     * @param port where its adapter is reached
     * @param master the node whose replica it is; empty for a master
     * @param slots the slots that it leads, merged, in order
     * @param epoch the latest term in which it leads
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
     * A shard.
     *
     * @param slots its slots, in order
     * @param master who takes its commands
     * @param replicas the replicas of its master; a node that is a master itself is none, or clients refuse the whole
     *     answer
     */
    public record Shard(List<SlotRange> slots, Node master, List<Node> replicas) {}

    private final Node self;
    private final List<Node> nodes;
    private final List<Node> followers;
    private final List<Shard> shards;
    private final boolean complete;
    private final int assignedSlots;
    private final int servedSlots;
    private final long epoch;

    private Topology(
            Node self,
            List<Node> nodes,
            List<Node> followers,
            List<Shard> shards,
            boolean complete,
            int assignedSlots,
            int servedSlots,
            long epoch) {
        this.self = self;
        this.nodes = nodes;
        this.followers = followers;
        this.shards = shards;
        this.complete = complete;
        this.assignedSlots = assignedSlots;
        this.servedSlots = servedSlots;
        this.epoch = epoch;
    }

    /**
     * What {@code cluster} knows now.
     *
     * @param attribute the attribute under which nodes publish {@code host:port} of their adapters
     * @param selfHost where this node's adapter is reached
     * @param selfPort where this node's adapter is reached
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
            Node master = known(nodes, master(info, addresses));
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
                known(nodes, selfName),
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

    private static Node known(Map<String, Node> nodes, String name) {
        Node node = nodes.get(name);
        if (node == null) {
            throw new IllegalStateException("node " + name + ": not in the topology");
        }
        return node;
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

    /** The id of the master whose replica a node is that leads nothing; empty if it has no replica of anything. */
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

    /** The id of the node with this name: the SHA-1 of the name. */
    public static String id(String name) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(name.getBytes(UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every Java platform has SHA-1", e);
        }
    }

    /** The node that answers. */
    public Node self() {
        return self;
    }

    /** All nodes whose adapter is known, this one included. */
    public List<Node> nodes() {
        return nodes;
    }

    /**
     * Nodes under a second id, as replicas of each master of whose shards they have replicas, as far as
     * {@link #nodes()} does not have them as its replicas. Any node answers reads of any key.
     */
    public List<Node> followers() {
        return followers;
    }

    /** All shards, by their first slot. */
    public List<Shard> shards() {
        return shards;
    }

    /** Whether every slot has a leader. */
    public boolean complete() {
        return complete;
    }

    /** The number of slots that are some shard's. */
    public int assignedSlots() {
        return assignedSlots;
    }

    /** The number of slots whose shard has a leader. */
    public int servedSlots() {
        return servedSlots;
    }

    /** The latest term of any shard. */
    public long epoch() {
        return epoch;
    }
}
