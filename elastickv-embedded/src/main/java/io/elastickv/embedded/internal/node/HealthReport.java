package io.elastickv.embedded.internal.node;

import io.elastickv.api.NodeInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.lifecycle.shipping.LogSource;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The problems that a node sees at one moment, from which every display of its health follows (ADR 0103). */
final class HealthReport {

    private static final int MAX_LISTED = 8;
    private static final String NEXT_STEP = "Next step: ";

    private final ServiceContext context;
    private final List<NodeInfo> nodes;
    private final List<ShardInfo> shards = new ArrayList<>();
    private final Map<ShardOutage, Set<Integer>> outages = new EnumMap<>(ShardOutage.class);
    private final ShardHealth health;

    HealthReport(ServiceContext context, ShardHealth health, List<NodeInfo> nodes) {
        this.context = context;
        this.nodes = nodes;
        this.health = health;
        RouteTable table = context.router().table();
        if (table != null) {
            for (ShardRoute route : table.shards()) {
                String leader = route.leader();
                ShardOutage outage = health.outageOf(route, leader);
                shards.add(info(table, route, leader, outage));
                if (outage != null) {
                    outages.computeIfAbsent(outage, _ -> new TreeSet<>()).add(route.id());
                }
            }
        }
    }

    static ShardInfo info(RouteTable table, ShardRoute route, @Nullable String leader, @Nullable ShardOutage outage) {
        ShardInfo.State stopped =
                outage == ShardOutage.REPLICA_FAILED ? ShardInfo.State.FAILED : ShardInfo.State.NO_LEADER;
        return new ShardInfo(
                route.id(),
                table.slotsOf(route),
                route.epoch(),
                route.replicas(),
                Optional.ofNullable(leader),
                route.term(),
                outage == null ? ShardInfo.State.SERVING : stopped);
    }

    List<ShardInfo> shards() {
        return shards;
    }

    /** See {@link io.elastickv.api.ClusterStatus#problems}. The findings come first, and the next steps follow. */
    List<String> problems() {
        String self = context.config().name();
        List<String> problems = new ArrayList<>();
        Set<String> steps = new LinkedHashSet<>();
        Optional<String> loss = health.loss().or(() -> announced(ShardHealth.LOSS));
        diskProblem().ifPresent(problem -> {
            problems.add(problem);
            steps.add("Repair the disk of " + self + ", or stop that node.");
        });
        namesOf(node -> !node.name().equals(self) && node.attributes().containsKey(ShardHealth.STUCK_DISK))
                .ifPresent(names -> {
                    problems.add("Nodes whose disk completes no writes: " + names + ".");
                    steps.add("Repair the disk of " + names + ", or stop the node with that disk.");
                });
        if (shards.isEmpty()) {
            problems.add("The cluster has not formed yet, or this node has not reached it.");
        }
        outages.forEach((outage, ids) ->
                problems.add("Shards that are not serving: " + listed(ids) + ". " + outage.explanation));
        ShardRoute catalog = context.router().route(Catalog.GROUP);
        boolean lacksCatalog = catalog != null && catalog.leader() == null;
        if (lacksCatalog) {
            problems.add("No leader is known for the cluster's metadata, so the cluster cannot repair itself.");
        }
        // A storage-less node, such as the tool, may leave at any time.
        namesOf(node -> (node.member() || node.lifecycle() == NodeInfo.Lifecycle.JOINING) && !health.reaches(node))
                .ifPresent(names -> {
                    problems.add("Nodes that " + self + " cannot reach: " + names + ".");
                    // A replacement cannot restore a majority.
                    steps.add((loss.isEmpty() ? "Start or replace " : "Start ") + names
                            + ", or repair the network between the nodes.");
                });
        Optional<String> trouble = announced(ShardHealth.MEETING_TROUBLE).map(cause -> cause + ".");
        Predicate<NodeInfo> isCutOff = node -> "false".equals(node.attributes().get(Peers.MEETS));
        namesOf(isCutOff).ifPresent(names -> {
            problems.add("Nodes that cannot reach the meeting place: " + names + ".");
            steps.add(trouble.orElse(
                    "Restore the access to the meeting place. The log of " + names + " gives the cause."));
        });
        namesOf(isCutOff.negate()
                        .and(node -> node.state() == NodeInfo.State.UP)
                        .and(node -> node.attributes().containsKey(LogSource.CANNOT_SHIP)))
                .ifPresent(names -> {
                    problems.add("Nodes that cannot ship the log to the meeting place: " + names + ".");
                    steps.add(trouble.orElse("Read the log of " + names + ", which says why the shipping fails."));
                });
        namesOf(node -> context.router().fullNodes().contains(node.name())).ifPresent(names -> {
            problems.add("Nodes that are full: " + names + ". Their shards refuse writes that add data.");
            steps.add("Delete data, add a node, or give " + names + " more room. The log names what is short.");
        });
        if (health.callsKeepFailing()) {
            problems.add("Calls on " + self
                    + " have timed out or were refused in the last seconds. Their exceptions give the reason.");
        }
        if (problems.isEmpty()) {
            return List.of();
        }
        // The report of a loss may outlast the loss for a moment.
        if (loss.isPresent() && (shards.isEmpty() || lacksCatalog || !outages.isEmpty())) {
            problems.add("A lost majority needs attention: " + loss.get());
            steps.add("Bring the lost nodes back if you can. Otherwise, follow the advice on the lost majority.");
        }
        if (steps.isEmpty()) {
            steps.addAll(stepsForSymptoms(lacksCatalog));
        }
        steps.forEach(step -> problems.add(NEXT_STEP + step));
        return List.copyOf(problems);
    }

    /** Returns the next steps if no node and no meeting place is known to be the cause. */
    private List<String> stepsForSymptoms(boolean lacksCatalog) {
        if (shards.isEmpty()) {
            return List.of("Read this node's log, which says what the node is waiting for.");
        } else if (!outages.isEmpty()) {
            return outages.keySet().stream().map(outage -> outage.nextStep).toList();
        }
        return List.of(lacksCatalog ? ShardOutage.NO_LEADER.nextStep : "Read the exceptions in the application's log.");
    }

    /** Returns the first value that any node announces for an attribute. */
    private Optional<String> announced(String attribute) {
        return nodes.stream()
                .filter(node -> node.state() == NodeInfo.State.UP)
                .flatMap(node -> Stream.ofNullable(node.attributes().get(attribute)))
                .findFirst();
    }

    /**
     * See {@link io.elastickv.api.ClusterStatus#outage}. A node with a volume stays ready, because a StatefulSet starts
     * no missing member while another member is unready. A missing leader is left to the watch for lost majorities,
     * which outwaits an election. A node whose own disk hangs is never ready.
     */
    Optional<String> outage() {
        boolean unready = context.config().deployment().disposable()
                && !shards.isEmpty()
                && shards.stream()
                        .allMatch(shard -> shard.leader().isPresent() && shard.state() == ShardInfo.State.NO_LEADER);
        return unready ? Optional.of(String.join(" ", problems())) : diskProblem();
    }

    private Optional<String> diskProblem() {
        return context.router().gate().diskProblem().map(problem -> problem + ".");
    }

    /** See {@link io.elastickv.api.ClusterStatus#meetingPlace}. */
    Optional<String> meetingPlace() {
        return Optional.ofNullable(context.config().deployment().meetingPlace())
                .map(MeetingStore::describe)
                .or(() -> namesOf(node -> node.attributes().containsKey(Peers.MEETS))
                        .map(names -> "configured on " + names));
    }

    private Optional<String> namesOf(Predicate<NodeInfo> selected) {
        List<String> names = nodes.stream().filter(selected).map(NodeInfo::name).toList();
        return names.isEmpty() ? Optional.empty() : Optional.of(listed(names));
    }

    private static String listed(Collection<?> all) {
        return all.stream().limit(MAX_LISTED).map(Object::toString).collect(Collectors.joining(", "))
                + (all.size() > MAX_LISTED ? " and " + (all.size() - MAX_LISTED) + " more" : "");
    }
}
