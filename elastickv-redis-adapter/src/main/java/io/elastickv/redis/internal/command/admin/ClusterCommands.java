package io.elastickv.redis.internal.command.admin;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.memory.WorkMemory;
import io.elastickv.redis.internal.resp.MapReply;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.topology.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Implements {@code CLUSTER}, which cluster-aware Redis clients use to discover nodes and slots. */
public final class ClusterCommands {

    private static final int BUS_PORT_DISTANCE = 10_000;

    /**
     * The library name with which the Redis client Lettuce identifies itself.
     *
     * <p>Lettuce gets a special {@code CLUSTER NODES} reply that lists nodes twice. The second entry has a different ID
     * and presents the node as a replica. Without these entries, a Lettuce client that reads from replicas would fail
     * on a master that has no replica.
     *
     * <p>Only Lettuce may receive a {@code CLUSTER NODES} reply that lists a node twice, under two IDs. Lettuce tells
     * nodes apart by ID, so it sees two separate nodes, as intended. Other clients tell nodes apart by address, and
     * must not see an address twice.
     */
    private static final String LETTUCE = "lettuce";

    private final Server server;

    public ClusterCommands(Server server) {
        this.server = server;
    }

    public void define(CommandTable table) {
        CommandSpec cluster = table.add("cluster", -2)
                .group("cluster")
                .since("3.0.0")
                .doc("Describes the cluster's nodes and slots.", "");
        sub(cluster, "info", 2, "Reports whether all slots are served.", "")
                .tips("nondeterministic_output")
                .does(call -> call.reply(Reply.verbatim(info())));
        sub(cluster, "slots", 2, "Returns the mapping of slots to nodes.", "")
                .tips("nondeterministic_output")
                .does(call -> call.reply(slots()));
        sub(cluster, "shards", 2, "Returns the slots and nodes of each shard.", "")
                .since("7.0.0")
                .tips("nondeterministic_output")
                .does(call -> call.reply(shards()));
        sub(cluster, "nodes", 2, "Lists all nodes and the slots that each node leads.", "")
                .tips("nondeterministic_output")
                .does(call -> call.reply(Reply.verbatim(nodes(call.client()))));
        sub(cluster, "myid", 2, "Returns this node's id.", "")
                .does(call -> call.reply(Reply.bulk(topology().self().id())));
        sub(cluster, "myshardid", 2, "Returns the shard ID shared by this node and its replicas.", "")
                .since("7.2.0")
                .tips("nondeterministic_output")
                .does(call -> call.reply(Reply.bulk(shardOf(topology().self()))));
        sub(cluster, "keyslot", 3, "Computes a key's slot.", "key")
                .does(call -> call.reply(Reply.integer(KeySlot.of(call.raw(2)))));
        sub(cluster, "countkeysinslot", 3, "Counts the keys of a slot, even if another node stores them.", "slot")
                .alone()
                .does(this::countKeysInSlot);
        sub(cluster, "getkeysinslot", 4, "Returns keys of a slot, even if another node stores them.", "slot count")
                .tips("nondeterministic_output")
                .alone()
                .does(this::getKeysInSlot);
        sub(cluster, "links", 2, "Always returns an empty list: there is no Redis cluster bus.", "")
                .since("7.0.0")
                .tips("nondeterministic_output")
                .does(call -> call.reply(Replies.EMPTY_ARRAY));
        sub(
                        cluster,
                        "count-failure-reports",
                        3,
                        "Always returns 0: nodes do not vote on each other's failure.",
                        "node-id")
                .flags("admin stale")
                .tips("nondeterministic_output")
                .does(call -> {
                    node(call);
                    call.reply(Replies.ZERO);
                });
        sub(cluster, "replicas", 3, "Lists the nodes that follow the given node and lead no shard.", "node-id")
                .since("5.0.0")
                .flags("admin stale")
                .tips("nondeterministic_output")
                .does(this::replicas);
        sub(cluster, "slaves", 3, "Lists the nodes that follow the given node and lead no shard.", "node-id")
                .flags("admin stale")
                .tips("nondeterministic_output")
                .does(this::replicas);
        cluster.help("5.0.0", HELP);
        if (server.config().mode() == ServerMode.STANDALONE) {
            cluster.subcommands().forEach(sub -> sub.does(ServerMode.NO_CLUSTER));
        }
    }

    private static CommandSpec sub(CommandSpec cluster, String name, int arity, String summary, String syntax) {
        return cluster.sub(name, arity).since("3.0.0").flags("stale").doc(summary, syntax);
    }

    private static final List<String> HELP = List.of(
            "COUNT-FAILURE-REPORTS <node-id>",
            "    Return number of failure reports for <node-id>.",
            "COUNTKEYSINSLOT <slot>",
            "    Return the number of keys in <slot>.",
            "GETKEYSINSLOT <slot> <count>",
            "    Return key names stored in a slot, even if another node stores them.",
            "INFO",
            "    Return information about the cluster.",
            "KEYSLOT <key>",
            "    Return the hash slot for <key>.",
            "MYID",
            "    Return the node id.",
            "MYSHARDID",
            "    Return the node's shard id.",
            "NODES",
            "    Return cluster configuration seen by node. Output format:",
            "    <id> <ip:port> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...",
            "REPLICAS <node-id>",
            "    Return <node-id> replicas.",
            "SLOTS",
            "    Return information about slots range mappings. Each range is made of:",
            "    start, end, master and replicas IP addresses, ports and ids",
            "SHARDS",
            "    Return information about slot range mappings and the nodes associated with them.",
            "LINKS",
            "    Return information about all network links between this node and its peers.",
            "    Output format is an array where each array element is a map containing attributes of a link");

    private Topology topology() {
        return server.topology();
    }

    private String info() {
        Topology topology = topology();
        long masters = topology.nodes().stream()
                .filter(node -> !node.slots().isEmpty())
                .count();
        return "cluster_state:" + (topology.complete() ? "ok" : "fail") + "\r\n"
                + "cluster_slots_assigned:" + topology.assignedSlots() + "\r\n"
                + "cluster_slots_ok:" + topology.servedSlots() + "\r\n"
                + "cluster_slots_pfail:0\r\n"
                + "cluster_slots_fail:" + (topology.assignedSlots() - topology.servedSlots()) + "\r\n"
                + "cluster_known_nodes:" + topology.nodes().size() + "\r\n"
                + "cluster_size:" + masters + "\r\n"
                + "cluster_current_epoch:" + topology.epoch() + "\r\n"
                + "cluster_my_epoch:" + topology.self().epoch() + "\r\n"
                + "cluster_stats_messages_sent:0\r\n"
                + "cluster_stats_messages_received:0\r\n"
                + "total_cluster_links_buffer_limit_exceeded:0\r\n";
    }

    private Reply slots() {
        record Entry(SlotRange range, Topology.Shard shard) {}
        List<Entry> entries = new ArrayList<>();
        for (Topology.Shard shard : topology().shards()) {
            shard.slots().forEach(range -> entries.add(new Entry(range, shard)));
        }
        entries.sort(java.util.Comparator.comparingInt(entry -> entry.range().first()));
        List<Reply> replies = new ArrayList<>();
        for (Entry entry : entries) {
            List<Reply> items = new ArrayList<>();
            items.add(Reply.integer(entry.range().first()));
            items.add(Reply.integer(entry.range().last()));
            items.add(slotsNode(entry.shard().master()));
            entry.shard().replicas().forEach(replica -> items.add(slotsNode(replica)));
            replies.add(Reply.array(items));
        }
        return Reply.array(replies);
    }

    private static Reply slotsNode(Topology.Node node) {
        return Reply.array(
                Reply.bulk(node.host()),
                Reply.integer(node.port()),
                Reply.bulk(node.id()),
                new Reply.Dictionary(List.of()));
    }

    private Reply shards() {
        List<Reply> replies = new ArrayList<>();
        for (Topology.Shard shard : topology().shards()) {
            List<Reply> slots = new ArrayList<>();
            shard.slots().forEach(range -> {
                slots.add(Reply.integer(range.first()));
                slots.add(Reply.integer(range.last()));
            });
            List<Reply> nodes = new ArrayList<>();
            nodes.add(shardsNode(shard.master(), "master"));
            shard.replicas().forEach(replica -> nodes.add(shardsNode(replica, "replica")));
            replies.add(Reply.map("slots", Reply.array(slots), "nodes", Reply.array(nodes)));
        }
        return Reply.array(replies);
    }

    private Reply shardsNode(Topology.Node node, String role) {
        return new MapReply()
                .add("id", node.id())
                .add(server.tls() ? "tls-port" : "port", node.port())
                .add("ip", node.host())
                .add("endpoint", node.host())
                .add("role", role)
                .add("replication-offset", 0)
                .add("health", "online")
                .toReply();
    }

    private String nodes(ClientState client) {
        Topology topology = topology();
        StringBuilder lines = new StringBuilder();
        for (Topology.Node node : topology.nodes()) {
            lines.append(line(node, topology)).append('\n');
        }
        // A pretended replica would list the keys of its own slots instead of the keys of its pretended master.
        if (server.config().mode() == ServerMode.HYBRID
                && client.library(false).toLowerCase(Locale.ROOT).startsWith(LETTUCE)) {
            for (Topology.Node node : topology.followers()) {
                lines.append(line(node, topology)).append('\n');
            }
        }
        return lines.toString();
    }

    private String line(Topology.Node node, Topology topology) {
        boolean self = node.id().equals(topology.self().id());
        int busPort = node.port() + BUS_PORT_DISTANCE;
        StringBuilder line = new StringBuilder(node.id())
                .append(' ')
                .append(node.host())
                .append(':')
                .append(node.port())
                .append('@')
                .append(busPort > 65535 ? 0 : busPort)
                .append(self ? " myself," : " ")
                .append(node.master().isPresent() ? "slave " : "master ")
                .append(node.master().orElse("-"))
                .append(" 0 ")
                .append(self ? 0 : server.config().clock().millis())
                .append(' ')
                .append(node.epoch())
                .append(" connected");
        for (SlotRange range : node.slots()) {
            line.append(' ').append(range.first());
            if (range.last() != range.first()) {
                line.append('-').append(range.last());
            }
        }
        return line.toString();
    }

    /**
     * Returns the Redis shard ID of a node. A master and its replicas form one Redis shard, whose ID is a hash of the
     * master's node ID.
     */
    private static String shardOf(Topology.Node node) {
        return Topology.id("shard of " + node.master().orElse(node.id()));
    }

    private Topology.Node node(Call call) {
        for (Topology.Node node : topology().nodes()) {
            if (node.id().equals(call.text(2))) {
                return node;
            }
        }
        throw new CommandException("ERR Unknown node " + CommandTable.quoted(call.raw(2), Integer.MAX_VALUE));
    }

    private void replicas(Call call) {
        Topology topology = topology();
        Topology.Node master = node(call);
        if (master.master().isPresent()) {
            throw new CommandException("ERR The specified node is not a master");
        }
        List<Reply> lines = new ArrayList<>();
        for (Topology.Node node : topology.nodes()) {
            if (node.master().filter(master.id()::equals).isPresent()) {
                lines.add(Reply.bulk(line(node, topology)));
            }
        }
        call.reply(Reply.array(lines));
    }

    private void countKeysInSlot(Call call) {
        long slot = call.integer(2);
        if (slot < 0 || slot >= KeySlot.COUNT) {
            throw new CommandException("ERR Invalid slot");
        }
        call.reply(call.store().slot((int) slot).size(), Reply::integer);
    }

    private void getKeysInSlot(Call call) {
        long slot = call.integer(2);
        long count = call.integer(3);
        if (slot < 0 || slot >= KeySlot.COUNT || count < 0) {
            throw new CommandException("ERR Invalid slot or number of keys");
        }
        if (count == 0) {
            call.reply(Replies.EMPTY_ARRAY);
            return;
        }
        // The store limits the size of one result, so it is enough to read one result at a time.
        int limit = (int) Math.min(count, Integer.MAX_VALUE);
        call.reply(
                WorkMemory.HEAP.startInTurn(
                        Long.MAX_VALUE,
                        server.timeout(),
                        memory -> call.store().slot((int) slot).keys(limit)),
                keys -> Reply.array(
                        keys.stream().map(UnsafeBytes::array).map(Reply::bulk).toList()));
    }
}
