package io.elastickv.embedded.internal.node;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lock.NodeCoordination;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.queue.NodeQueues;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.set.Sets;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares a node's replicas and files with the catalog, which is the stored cluster layout. The comparison is
 * meaningful only while no split, merge or other placement operation is in progress.
 */
public final class NodeInspection {

    /** The files that a node's directory may contain besides the log and the checkpoints. */
    private static final Set<String> FILES =
            Set.of("catalog", "layout", "version", "lock", "node", "replicas", "reserve");

    private static final Set<String> DIRECTORIES = Set.of("checkpoints", "wal", "disk");
    private static final String TEMPORARY = ".tmp";
    private static final long LOOP_SECONDS = 5;

    private NodeInspection() {}

    /**
     * Modifies the directory of a stopped node to simulate a crash between the two steps of
     * {@code LocalReplicas.continueAlone}.
     */
    public static void interruptGoingOnAlone(Path path, String name) {
        try (NodeDirectory directory = NodeDirectory.open(Environment.SYSTEM, path, name)) {
            HeldReplicas held = Objects.requireNonNull(directory.replicas(Objects.requireNonNull(directory.layout())));
            for (int shard : held.held().keySet()) {
                held = held.renamed(shard, ReplicaKey.added(directory.nodeId(), 1_000_000));
            }
            directory.saveReplicas(held);
        }
    }

    /** Returns whether the node leads the catalog. */
    public static boolean leadsCatalog(EmbeddedNode node) {
        ShardHost host = node.hosts().get(Catalog.GROUP);
        return host != null && host.group().status().role() == Role.LEADER;
    }

    /**
     * Returns the differences between the node's state and the catalog. Lagging replicas, and nodes that are joining or
     * leaving, are also reported.
     *
     * @param directory the node's data directory
     */
    public static List<String> problems(EmbeddedNode node, CatalogState catalog, Path directory) {
        List<String> problems = new ArrayList<>();
        catalog.running().values().forEach(operation -> problems.add("running: " + operation));
        catalog.tombstones().values().forEach(tombstone -> problems.add("left over: " + tombstone));
        catalog.nodes().values().stream()
                .filter(other -> other.lifecycle() != NodeState.Lifecycle.ACTIVE)
                .forEach(other -> problems.add(other.name() + " is " + other.lifecycle()));
        Set<Integer> hosted = new TreeSet<>(node.hosts().keySet());
        for (int group : hosted) {
            ShardHost host = node.hosts().get(group);
            if (host != null) {
                compare(node.name(), host, catalog, problems);
            }
        }
        for (CatalogShard shard : catalog.shards().values()) {
            ShardRoute route = node.router().route(shard.id());
            if (route == null || !route.relieved().equals(relieved(shard))) {
                problems.add("shard " + shard.id() + ": reads are not routed as its relief says");
            }
        }
        compareFiles(node, hosted, directory, problems);
        return problems;
    }

    /**
     * Returns the data that the node still holds for Raft groups of which the node is not a member. Call this method
     * before the cluster is repaired. A repair may give the node a new replica of such a group, which would hide the
     * leftover data.
     *
     * @param directory the node's data directory
     */
    public static List<String> leftovers(EmbeddedNode node, Path directory) {
        List<String> problems = new ArrayList<>();
        Set<Integer> hosted = new TreeSet<>(node.hosts().keySet());
        for (int group : hosted) {
            ShardHost host = node.hosts().get(group);
            if (host != null && !isMember(host)) {
                problems.add("group " + group + ": the replica here is no member");
            }
        }
        compareFiles(node, hosted, directory, problems);
        return problems;
    }

    /** Returns the groups of which the node has an open replica. */
    public static Set<Integer> groups(EmbeddedNode node) {
        return new TreeSet<>(node.hosts().keySet());
    }

    /** Returns the first log index of the node's replica of the group. */
    public static long firstIndex(ElastickvNode node, int group) {
        return Objects.requireNonNull(shards(node).get(group)).group().status().firstIndex();
    }

    /** Returns the last log index of the node's replica of the group. */
    public static long lastIndex(ElastickvNode node, int group) {
        return Objects.requireNonNull(shards(node).get(group)).group().status().lastIndex();
    }

    private static boolean isMember(ShardHost host) {
        return host.group().status().committedConfiguration().members().contains(host.member());
    }

    private static void compareFiles(EmbeddedNode node, Set<Integer> hosted, Path directory, List<String> problems) {
        Set<Integer> held = held(directory);
        if (!held.equals(hosted)) {
            problems.add("noted are replicas of " + held + ", open are " + hosted);
        }
        Set<String> stored = names(directory.resolve("checkpoints"));
        hosted.forEach(group -> stored.remove(Integer.toString(group)));
        if (!stored.isEmpty()) {
            problems.add("directories of checkpoints are left over: " + stored);
        }
        NodeStorage storage = node.storage();
        Set<Integer> logged =
                new TreeSet<>(storage == null ? Set.of() : storage.log().groups());
        logged.removeAll(hosted);
        if (!logged.isEmpty()) {
            problems.add("the log still has groups " + logged);
        }
        Set<String> strange = names(directory);
        strange.removeIf(name -> FILES.contains(name)
                || DIRECTORIES.contains(name)
                || (name.endsWith(TEMPORARY) && FILES.contains(name.substring(0, name.length() - TEMPORARY.length()))));
        if (!strange.isEmpty()) {
            problems.add("strange files: " + strange);
        }
    }

    private static void compare(String self, ShardHost host, CatalogState catalog, List<String> problems) {
        int group = host.group().groupId();
        String name = "group " + group + ": ";
        Configuration members = host.group().status().committedConfiguration();
        if (host.group().status().failed()) {
            problems.add(name + "it has failed");
        }
        if (!isMember(host)) {
            problems.add(name + "the replica here is no member: " + members);
        }
        if (!members.learners().isEmpty()) {
            problems.add(name + "has learners: " + members);
        }
        Set<String> nodes = new HashSet<>();
        members.members().forEach(member -> nodes.add(MemberId.node(member)));
        if (nodes.size() < members.members().size()) {
            problems.add(name + "has two members on one node: " + members);
        }
        nodes.removeAll(catalog.nodes().keySet());
        if (!nodes.isEmpty()) {
            problems.add(name + "has members on " + nodes + ", which are none of the cluster");
        }
        int count = catalog.nodes().size();
        int factor = group == Catalog.GROUP
                ? Catalog.replicas(count)
                : Math.min(catalog.settings().replicationFactor(), count);
        if (members.voters().size() != factor) {
            problems.add(name + members.voters() + " are not " + factor);
        }
        if (group == Catalog.GROUP) {
            return;
        }
        ShardStateMachine.Ownership owned = host.stateMachine().ownership();
        CatalogShard shard = catalog.shards().get(group);
        if (shard == null) {
            problems.add(name + "no shard of the catalog, is on " + self + " with " + owned);
            return;
        }
        boolean agrees =
                owned.epoch() == shard.epoch() && owned.slots().ranges().equals(List.of(shard.slots()));
        if (!agrees) {
            problems.add(name + "owns " + owned + ", by the catalog " + shard);
        }
        if (owned.given() != null) {
            problems.add(name + "still has what it gave away: " + owned);
        }
        Set<Bytes> admitted = admitted(host);
        if (!admitted.equals(relieved(shard))) {
            problems.add(name + "writes of " + admitted + " are held back, by the catalog those of " + relieved(shard));
        }
        if (!host.stateMachine().unsafeChildren().isEmpty()) {
            problems.add(name + host.stateMachine().unsafeChildren() + " have no checkpoint yet");
        }
    }

    private static Set<Integer> held(Path directory) {
        Set<Integer> held = new TreeSet<>();
        try {
            for (String line : Files.readAllLines(directory.resolve(HeldReplicas.FILE))) {
                if (line.startsWith("replica=")) {
                    held.add(Integer.parseInt(line.substring("replica=".length(), line.indexOf(' '))));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return held;
    }

    private static Set<Bytes> relieved(CatalogShard shard) {
        return shard.relieved().stream().map(RelievedKey::key).collect(Collectors.toSet());
    }

    /** Returns the keys whose writes the replica limits with a token bucket. */
    private static Set<Bytes> admitted(ShardHost host) {
        CompletableFuture<Set<Bytes>> keys = new CompletableFuture<>();
        host.loop().executeUnlessEnded(() -> keys.complete(host.endpoint().relieved()));
        return keys.orTimeout(LOOP_SECONDS, TimeUnit.SECONDS).join();
    }

    private static Set<String> names(Path directory) {
        Set<String> names = new TreeSet<>();
        if (Files.isDirectory(directory)) {
            try (Stream<Path> files = Files.list(directory)) {
                files.forEach(file -> names.add(file.getFileName().toString()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return names;
    }

    /** Returns the open replicas of a node of any replication engine, by group ID. */
    public static Map<Integer, ? extends LocalShard> shards(ElastickvNode node) {
        return contextOf(node).shards();
    }

    private static ServiceContext contextOf(ElastickvNode node) {
        return ((AbstractNode) node).services().context;
    }

    /** Sends a command that the public API never sends on its own. */
    public static CommandResult send(ElastickvNode node, Command.OnSlot command) {
        return new Store(contextOf(node).router(), new CallbackBatcher(Runnable::run), Duration.ofSeconds(20))
                .write(command)
                .join();
    }

    /** Releases the lock on the data directory, as the operating system does for a killed process. */
    public static void unlock(EmbeddedNode node) {
        node.storage().directory().close();
    }

    /** Returns the node's copy of the catalog. */
    public static CatalogState catalog(EmbeddedNode node) {
        return node.placement().catalog().state();
    }

    public static Router router(EmbeddedNode node) {
        return node.router();
    }

    public static NodeServices services(EmbeddedNode node) {
        return node.services();
    }

    public static NodeCoordination coordination(EmbeddedNode node) {
        return node.services().coordination;
    }

    public static NodeQueues queues(EmbeddedNode node) {
        return node.services().queues;
    }

    public static Sets sets(EmbeddedNode node) {
        return node.services().sets;
    }

    /** Returns the shards that a split has created on the node, but whose local replica is not durable yet. */
    public static Set<Integer> unsettledChildren(EmbeddedNode node) {
        Set<Integer> unsettled = new TreeSet<>();
        node.storage().splitOffs().waiting().forEach(handed -> unsettled.add(handed.shard()));
        node.storage().splitOffs().unsafe().forEach(handed -> unsettled.add(handed.shard()));
        node.hosts()
                .values()
                .forEach(host -> unsettled.addAll(host.stateMachine().unsafeChildren()));
        return unsettled;
    }
}
