package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Starts, stops and kills disposable nodes, as a container platform does. Every node has a new name and an empty disk.
 * The nodes join by themselves, and hand their replicas over when the platform closes them.
 */
final class Platform {

    /** The number of machines that one run may use. */
    static final int MACHINES = 20;

    /** The machines that are kept for a cluster whose last staying node has been declared lost. */
    private static final int RESERVE = 5;

    private static final int MAX_STAYING = 5;

    /** The events that the runs must reach. */
    enum Event {
        JOINED,
        /** A rollout stopped an old node after the successor had become ready. */
        ROLLED,
        RELEASED,
        CRASHED,
        /** The cluster removed a node that was only cut off, paused or restarting. */
        DECLARED_LOST,
        SEVERAL_STOPPED_AT_ONCE,
        ALL_MEMBERS_STOPPED,
        DRIVER_STOPPED,
        STOPPED_WHILE_A_NODE_JOINED,
        SHRANK_TO_ONE_NODE
    }

    final Map<Event, Integer> events = new EnumMap<>(Event.class);
    final HandOverChecks checks;

    /** The time from the signal that stops a node to the node's end, for each released node. */
    final List<Long> stopNanos = new ArrayList<>();

    private final Simulation simulation;
    private final SplittableRandom random;
    private final Map<Node, Long> stoppingSince = new HashMap<>();

    /** The first revision of the catalog in which each node saw itself. */
    private final Map<Node, Long> listedSince = new HashMap<>();

    private int used;
    private long crashNoticedNanos;

    Platform(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        this.checks = new HandOverChecks(simulation);
        this.used = simulation.scenario.founders;
        simulation.present.forEach(founder -> listedSince.put(founder, 1L));
    }

    void begin() {
        simulation.present.forEach(this::watch);
        deployLater();
    }

    /** Returns the reason why the members are not exactly the nodes that should run, or null if they are. */
    @Nullable
    String unmetCondition() {
        Set<String> left = new HashSet<>(simulation.catalog().nodes().keySet());
        for (Node node : simulation.present) {
            if (stoppingSince.containsKey(node) || !isActive(node)) {
                return node.name + " is still joining or stopping";
            }
            if (!isReady(node)) {
                return "the new node " + node.name + " lacks a replica of some shard";
            }
            left.remove(node.name);
        }
        return left.isEmpty() ? null : "the dead nodes " + left + " are still members";
    }

    void catalogChanged(CatalogState before, CatalogState after) {
        checks.catalogChanged(before, after);
        for (Node node : staying()) {
            countIf(
                    before.nodes().containsKey(node.name) && !after.nodes().containsKey(node.name),
                    Event.DECLARED_LOST);
        }
    }

    private void deployLater() {
        after(SECOND / 2 + random.nextLong(5 * SECOND), () -> {
            deploy(staying());
            deployLater();
        });
    }

    private void deploy(List<Node> old) {
        switch (random.nextInt(10)) {
            case 0, 1 -> replace(old.subList(0, Math.min(1, old.size())));
            case 2 -> replace(old);
            case 3 -> stop(old.subList(Math.min(1, old.size()), old.size()));
            case 4, 5 -> start(Math.min(1 + random.nextInt(3), MAX_STAYING - old.size()));
            case 6 -> roll(old);
            case 7 -> restart(simulation.anyNode(random));
            default -> crash(simulation.anyNode(random));
        }
    }

    /** Starts successors, and stops the old nodes without waiting for the successors to be ready. */
    private void replace(List<Node> old) {
        if (start(old.size())) {
            after(1 + random.nextLong(random.nextBoolean() ? 300 * MILLI : 3 * SECOND), () -> stop(old));
        }
    }

    /** Replaces the old nodes one at a time. Each node stops when its successor is ready. */
    private void roll(List<Node> old) {
        if (!old.isEmpty() && start(1)) {
            rollWhenReady(simulation.nodes.get(used - 1), old);
        }
    }

    private void rollWhenReady(Node successor, List<Node> old) {
        after(200 * MILLI, () -> {
            if (isReady(successor)) {
                count(Event.ROLLED);
                stop(old.subList(0, 1));
                roll(old.subList(1, old.size()));
            } else if (staying().contains(successor)) {
                rollWhenReady(successor, old);
            }
        });
    }

    private boolean start(int count) {
        boolean possible = used + count <= MACHINES - RESERVE;
        for (int i = 0; possible && i < count; i++) {
            create();
        }
        return possible;
    }

    private void create() {
        Node node = simulation.nodes.get(used++);
        simulation.present.add(node);
        node.state = Node.State.DOWN;
        node.start();
        watch(node);
    }

    private void stop(List<Node> chosen) {
        List<Node> nodes = new ArrayList<>(chosen);
        nodes.retainAll(staying());
        if (nodes.isEmpty()) {
            return;
        }
        nodes.forEach(node -> stoppingSince.put(node, simulation.time.now()));
        Replica driver = simulation.leader(Catalog.GROUP);
        countIf(nodes.size() > 1, Event.SEVERAL_STOPPED_AT_ONCE);
        countIf(driver != null && nodes.contains(driver.process.node), Event.DRIVER_STOPPED);
        countIf(staying().stream().noneMatch(this::isActive), Event.ALL_MEMBERS_STOPPED);
        countIf(!staying().stream().allMatch(this::isActive), Event.STOPPED_WHILE_A_NODE_JOINED);
    }

    private void crash(Node node) {
        if (checks.survivesLossOf(node)) {
            count(Event.CRASHED);
            Scenario scenario = simulation.scenario;
            crashNoticedNanos = simulation.time.now() + scenario.electionNanos / 2 + scenario.maxDelayNanos;
            destroy(node);
            start(random.nextInt(2));
        }
    }

    /** Kills the node and starts it again with its old directory, before or after the cluster has given it up. */
    private void restart(Node node) {
        if (checks.survivesLossOf(node)) {
            node.kill();
            after(1 + random.nextLong(15 * SECOND), () -> {
                if (node.state == Node.State.DOWN) {
                    node.start();
                }
            });
        }
    }

    /**
     * Returns actions that postpone removals while a leader may still count on the vote of a crashed node. Such a
     * removal can leave two voters of which one is dead. The removal then never commits, and the group stops (ADR
     * 0082).
     */
    Actions guard(Actions real) {
        return new ForwardingActions(real) {
            @Override
            public Answer removeReplica(int shard, String node, int leastVoters) {
                return simulation.time.now() < crashNoticedNanos
                        ? Answer.later("a node has just crashed")
                        : super.removeReplica(shard, node, leastVoters);
            }
        };
    }

    private void destroy(Node node) {
        node.destroy();
        simulation.present.remove(node);
    }

    /** Follows the node until it has closed, or until it sees that the catalog no longer lists it. */
    private void watch(Node node) {
        simulation.time.after(50 * MILLI + random.nextLong(200 * MILLI), () -> {
            SimProcess process = node.process();
            if (process != null && process.isRunning() && process.real != null) {
                step(node, process.real);
            }
            if (staying().isEmpty() && used < MACHINES) {
                create();
            }
            if (node.state != Node.State.ABSENT) {
                watch(node);
            }
        });
    }

    private void step(Node node, RealNode host) {
        CatalogState catalog = host.catalog();
        boolean isListed = catalog.nodes().containsKey(node.name);
        Long listed = listedSince.get(node);
        if (listed == null) {
            if (isListed) {
                listedSince.put(node, catalog.revision());
                count(Event.JOINED);
            }
        } else if (isListed && stoppingSince.containsKey(node) && host.claim(0) != null) {
            host.closeNode(() -> closed(node, host));
        } else if (!isListed && catalog.revision() > listed && !isMember(node) && !host.isClosing()) {
            end(node);
        }
    }

    private void closed(Node node, RealNode host) {
        if (!host.catalog().nodes().containsKey(node.name)) {
            end(node);
        } else if (node.disk.injectedError != null) {
            node.restartAfterFault();
        } else {
            simulation.oracle.violated(HandOverChecks.RELEASE, node.name + " closed before the cluster released it");
        }
    }

    private boolean isMember(Node node) {
        return simulation.catalog().nodes().containsKey(node.name);
    }

    /** Destroys a node that the cluster has removed. */
    void end(Node node) {
        destroy(node);
        Long since = stoppingSince.get(node);
        if (since == null) {

            start(1);
        } else {
            count(Event.RELEASED);
            countIf(simulation.catalog().nodes().size() == 1, Event.SHRANK_TO_ONE_NODE);
            stopNanos.add(simulation.time.now() - since);
        }
    }

    /** Returns the nodes that have not been told to stop, oldest first. */
    private List<Node> staying() {
        return simulation.present.stream()
                .filter(node -> !stoppingSince.containsKey(node))
                .toList();
    }

    private boolean isActive(Node node) {
        CatalogNode member = simulation.catalog().nodes().get(node.name);
        return member != null && member.lifecycle() == NodeState.Lifecycle.ACTIVE;
    }

    /** Returns whether the node is active and has the replicas that a new node waits for before it reports ready. */
    private boolean isReady(Node node) {
        CatalogState catalog = simulation.catalog();
        int active = (int) simulation.present.stream().filter(this::isActive).count();
        boolean takesAll = node.number >= simulation.scenario.founders
                && HandOverRule.newcomerTakesAll(active, catalog.settings().replicationFactor());
        return isActive(node)
                && (!takesAll || catalog.shards().keySet().stream().allMatch(shard -> checks.hasReplica(node, shard)));
    }

    /** Schedules a deployment step. No step starts after the last fault. */
    private void after(long nanos, Runnable step) {
        simulation.time.after(nanos, () -> {
            if (!simulation.healed) {
                step.run();
            }
        });
    }

    private void countIf(boolean happened, Event event) {
        if (happened) {
            count(event);
        }
    }

    private void count(Event event) {
        events.merge(event, 1, Integer::sum);
        simulation.note(event.name().hashCode());
    }
}
