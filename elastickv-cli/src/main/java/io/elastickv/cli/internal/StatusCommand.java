package io.elastickv.cli.internal;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.ReplicaInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.ShardLoadInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the nodes and shards with their loads, and the recent placement operations. */
@Command(
        name = "status",
        description = "Prints the health, the nodes, the shards, whether the loss of a machine or a zone is safe, "
                + "and the recent placement operations. The LOAD column shows "
                + "a node's load as a multiple of the mean load of all nodes.")
final class StatusCommand extends Subcommand {

    private static final int SETTLE_ATTEMPTS = 10;
    private static final long SETTLE_PAUSE_MILLIS = 100;

    @Option(
            names = "--replicas",
            description = "Also prints, for each replica, the last log index that matches the leader's log and the "
                    + "number of committed entries that the replica is missing.")
    private boolean replicas;

    @Option(
            names = "--operations",
            paramLabel = "N",
            description = "The number of finished operations to print. Running operations are always printed. "
                    + "Default: ${DEFAULT-VALUE}")
    private int operations = 10;

    @Option(
            names = "--check",
            description = "Exits with 1 unless the cluster is healthy, and with 3 if the cluster cannot be reached.")
    private boolean check;

    @Override
    public Integer call() throws InterruptedException {
        ClusterView cluster = session().cluster();
        ClusterLoads loads = loads(cluster);
        List<OperationInfo> shown = shown(cluster.operations(), operations);
        ClusterStatus known = check ? settledStatus(cluster) : cluster.status();
        int code = !check || known.health() == ClusterStatus.Health.HEALTHY ? ExitCode.OK : ExitCode.UNHEALTHY;
        Set<String> members = known.nodes().stream()
                .filter(ClusterStatus.Node::member)
                .map(ClusterStatus.Node::name)
                .collect(Collectors.toSet());
        List<String> hotSpots = loads == null ? List.of() : hotSpots(cluster);
        Output output = output();
        if (output.isJson()) {
            Json status = Json.of("clusterId", cluster.clusterId())
                    .and("replicationFactor", cluster.replicationFactor())
                    .and("automation", cluster.automation())
                    .and("localNode", cluster.localNode())
                    .and("nodes", cluster.nodes())
                    .and("shards", cluster.shards())
                    .and("loads", loads)
                    .and("operations", shown)
                    .and("machines", known.machines())
                    .and("machineLossRisk", known.machineLossRisk())
                    .and("zoneLossRisk", known.zoneLossRisk())
                    .and("writesWait", known.writesWait())
                    .and("health", known.health())
                    .and("problems", known.problems())
                    .and("hotSpots", hotSpots)
                    .and("meetingPlace", known.meetingPlace());
            if (replicas) {
                status.and(
                        "replicas",
                        cluster.shards().stream()
                                .map(shard -> Json.of("shard", shard.id()).and("replicas", replicasOf(shard, cluster)))
                                .toList());
            }
            output.json(status);
            return code;
        }
        output.text("cluster " + cluster.clusterId() + ", replication factor " + cluster.replicationFactor()
                + ", automation " + Figures.word(cluster.automation()));
        output.text("health: " + Figures.word(known.health()));
        known.problems().forEach(problem -> output.text("  " + problem));
        hotSpots.forEach(output::text);
        output.text("", nodes(cluster, loads), "", shards(cluster, loads));
        output.text("");
        known.machines().entrySet().stream()
                .filter(machine -> members.contains(machine.getKey()))
                .sorted(Map.Entry.comparingByKey())
                .collect(Collectors.groupingBy(
                        Map.Entry::getValue,
                        TreeMap::new,
                        Collectors.mapping(Map.Entry::getKey, Collectors.joining(" "))))
                .forEach((machine, nodes) -> output.text("machine " + machine + ": " + nodes));
        output.text(
                "loss of a machine: " + verdict(known.machineLossRisk()),
                "loss of a zone: " + verdict(known.zoneLossRisk()),
                "meeting place: " + known.meetingPlace().orElse("none"),
                "writes wait for the meeting place: " + (known.writesWait() ? "yes" : "no"));
        if (replicas) {
            output.text("", replicas(cluster));
        }
        if (!shown.isEmpty()) {
            output.text("", Figures.operations(shown, Instant.now()));
        }
        return code;
    }

    /** Looks again at an unhealthy cluster, because a tool that has just joined may not reach every member yet. */
    private static ClusterStatus settledStatus(ClusterView cluster) throws InterruptedException {
        ClusterStatus status = cluster.status();
        for (int i = 0; i < SETTLE_ATTEMPTS && status.health() != ClusterStatus.Health.HEALTHY; i++) {
            TimeUnit.MILLISECONDS.sleep(SETTLE_PAUSE_MILLIS);
            status = cluster.status();
        }
        return status;
    }

    private static String verdict(Optional<String> risk) {
        return risk.map(reason -> "not safe. " + reason).orElse("safe");
    }

    private @Nullable ClusterLoads loads(ClusterView cluster) {
        try {
            return cluster.loads(session().timeout());
        } catch (ElastickvException e) {
            output().warning("the load figures are unavailable: " + CommandLines.firstLine(e));
            return null;
        }
    }

    /** Returns the planner's descriptions of the hot spots that only the application can dissolve. */
    private List<String> hotSpots(ClusterView cluster) {
        try {
            return cluster.plan(session().timeout()).notDone().stream()
                    .filter(skipped -> skipped.rule().equals("HOT_SPOT"))
                    .map(PlanInfo.NotDone::reason)
                    .toList();
        } catch (ElastickvException e) {
            output().warning("the hot spots are unavailable: " + CommandLines.firstLine(e));
            return List.of();
        }
    }

    /** Returns all running operations and the last {@code ended} finished operations. */
    static List<OperationInfo> shown(List<OperationInfo> all, int ended) {
        long left = all.stream().filter(operation -> !operation.isRunning()).count() - ended;
        List<OperationInfo> shown = new ArrayList<>();
        for (OperationInfo operation : all) {
            if (operation.isRunning() || --left < 0) {
                shown.add(operation);
            }
        }
        return shown;
    }

    static TextTable nodes(ClusterView cluster, @Nullable ClusterLoads loads) {
        TextTable table = new TextTable(
                "NODE",
                "ADDRESS",
                "KIND",
                "STATE",
                "ZONE",
                "LIFECYCLE",
                "LEADERS",
                "REPLICAS",
                "OPS/S",
                "LOAD",
                "DATA",
                "FREE",
                "REDIS");
        for (NodeInfo node : cluster.nodes()) {
            Optional<NodeLoadInfo> load = loads == null ? Optional.empty() : loads.node(node.name());
            String redis = Stream.of("redis.address", "redis.tls-address", "redis.standalone-address")
                    .flatMap(name -> Stream.ofNullable(node.attributes().get(name)))
                    .findFirst()
                    .orElse("");
            table.row(
                    node.name().equals(cluster.localNode()) ? node.name() + " (this client)" : node.name(),
                    node.address(),
                    node.member()
                            ? "member"
                            : node.lifecycle() == NodeInfo.Lifecycle.JOINING ? "learner" : "storageless",
                    Figures.word(node.state()),
                    node.zone().isEmpty() ? "-" : node.zone(),
                    node.member() ? Figures.word(node.lifecycle()) : "-",
                    load.map(each -> Integer.toString(each.leaders())).orElse("-"),
                    load.map(each -> Integer.toString(each.replicas())).orElse("-"),
                    load.map(each -> Figures.count(each.opsPerSecond())).orElse("-"),
                    load.map(each -> String.format(Locale.ROOT, "%.2f", each.load()))
                            .orElse("-"),
                    load.map(each -> Figures.bytes(each.storedBytes())).orElse("-"),
                    load.map(each -> Figures.bytes(each.freeBytes())).orElse("-"),
                    redis.isEmpty() ? "-" : redis);
        }
        return table;
    }

    static TextTable shards(ClusterView cluster, @Nullable ClusterLoads loads) {
        TextTable table = new TextTable(
                "SHARD",
                "SLOTS",
                "EPOCH",
                "STATE",
                "LEADER",
                "REPLICAS",
                "SIZE",
                "ENTRIES",
                "OPS/S",
                "READS/S",
                "WRITES/S",
                "HOT KEYS");
        for (ShardInfo shard : cluster.shards()) {
            Optional<ShardLoadInfo> load = loads == null ? Optional.empty() : loads.shard(shard.id());
            table.row(
                    shard.id(),
                    Figures.slots(shard.slots()),
                    shard.epoch(),
                    shard.state() == ShardInfo.State.NO_LEADER && shard.leader().isPresent()
                            ? "not serving"
                            : Figures.word(shard.state()),
                    shard.leader().orElse("none"),
                    String.join(" ", shard.replicas()),
                    load.map(each -> Figures.bytes(each.sizeBytes())).orElse("-"),
                    load.map(each -> Long.toString(each.entries())).orElse("-"),
                    load.map(each -> Figures.count(each.opsPerSecond())).orElse("-"),
                    load.map(each -> Figures.count(each.readsPerSecond())).orElse("-"),
                    load.map(each -> Figures.count(each.writesPerSecond())).orElse("-"),
                    load.map(StatusCommand::hotKeys).orElse(""));
        }
        return table;
    }

    static String hotKeys(ShardLoadInfo load) {
        return load.hotKeys().stream()
                .limit(2)
                .map(key -> ClientArguments.printable(key.key()) + " " + Math.round(key.shareOfSlot() * 100)
                        + "% of slot " + key.slot() + (key.relieved() ? " (relieved)" : ""))
                .collect(Collectors.joining(", "));
    }

    /** Returns the replicas as the shard's leader sees them, or an empty list if no leader answers. */
    private List<ReplicaInfo> replicasOf(ShardInfo shard, ClusterView cluster) {
        try {
            return shard.leader().isPresent()
                    ? cluster.replicas(shard.id(), session().timeout())
                    : List.of();
        } catch (ElastickvException e) {
            output().warning(CommandLines.firstLine(e));
            return List.of();
        }
    }

    private TextTable replicas(ClusterView cluster) {
        TextTable table = new TextTable("SHARD", "TERM", "REPLICA", "KIND", "MATCH", "LAG");
        for (ShardInfo shard : cluster.shards()) {
            List<ReplicaInfo> known = replicasOf(shard, cluster);
            String term = Long.toString(shard.term());
            String id = Integer.toString(shard.id());
            if (known.isEmpty()) {
                shard.replicas().forEach(name -> table.row(id, term, name, "voter", "?", "?"));
            }
            known.forEach(replica -> table.row(
                    id,
                    term,
                    replica.node(),
                    replica.leader() ? "leader" : replica.voter() ? "voter" : "learner",
                    replica.matchIndex(),
                    replica.lag()));
        }
        return table;
    }
}
