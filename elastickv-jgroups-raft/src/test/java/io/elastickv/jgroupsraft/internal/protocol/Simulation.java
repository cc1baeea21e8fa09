package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.jgroupsraft.internal.protocol.SimulatedCluster.Node;
import io.elastickv.jgroupsraft.internal.protocol.SimulationChecker.Rule;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.View;
import org.jgroups.protocols.raft.InternalCommand;

/**
 * One run of the simulation: clients and random faults for a while, and then a period without faults in which the
 * cluster must recover. The seed determines the whole run, including which kinds of fault occur and how often.
 */
@SuppressWarnings("FutureReturnValueIgnored") // track() keeps every future, and recover() waits for all of them.
final class Simulation {
    private static final int RECOVERY_MILLIS = 30_000;

    private record Request(Node node, String description, CompletableFuture<?> result) {}

    private final Random random;
    private final PlantedBug bug;
    private final SimulatedCluster cluster;
    private final SimulationChecker checker;
    private final List<Runnable> faults = new ArrayList<>();
    private final List<Request> requests = new ArrayList<>();
    private boolean faulty = true;
    private int writes;
    private int wipes;

    Simulation(long seed, PlantedBug bug) {
        this.bug = bug;
        // Scramble the seed first. Random generators with consecutive seeds would otherwise start with similar numbers.
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        cluster = new SimulatedCluster(random, 3 + random.nextInt(3), bug);
        checker = cluster.checker;
        cluster.lossRate = pick(List.of(0.0, 0.02, 0.2));
        cluster.duplicationRate = pick(List.of(0.0, 0.05, 0.3));
        cluster.delayRate = pick(List.of(0.0, 0.03, 0.3, 0.5));
        cluster.maxDelayMillis = pick(List.of(50, 200, 2_000));
        cluster.shorteningRate = pick(List.of(0.0, 0.3, 0.9));
        List<Runnable> all = List.of(
                this::partition,
                this::cutSomeLinks,
                this::isolateALeader,
                this::crash,
                this::crashDuringAWrite,
                this::pause,
                this::confuseAView,
                this::forceElections,
                this::compact,
                this::changeMembers,
                this::transferLeadership,
                this::wipe);
        for (Runnable fault : all) {
            faults.addAll(Collections.nCopies(pick(List.of(0, 1, 1, 4)), fault));
        }
        faults.addAll(Collections.nCopies(1 + faults.size() / 6, this::restoreLinks));
    }

    /**
     * Runs the simulation, and returns the cluster for its counters.
     *
     * @throws SimulationChecker.Violation if a rule is broken
     */
    SimulatedCluster run() {
        try {
            updateViews();
            cluster.run(pick(List.of(0, 1_000, 1_000))); // In some runs, the faults begin before the first election.
            repeat(pick(List.of(100, 400, 1_500)), () -> pick(faults).run());
            // Half of the runs are short and change the leader all the time, which is where Raft's defects show.
            boolean stormy = random.nextBoolean();
            if (stormy) {
                cluster.lossRate /= 4;
                cluster.maxDelayMillis = pick(List.of(30, 100));
                repeat(pick(List.of(25, 40, 80)), this::overthrowTheLeader);
                repeat(pick(List.of(50, 200, 2_000)), this::forceElections);
                repeat(pick(List.of(60, 1_000, 4_000)), this::crash);
                repeat(pick(List.of(30, 4_000)), this::changeMembers);
            }
            repeat(stormy ? 15 : pick(List.of(40, 200)), () -> onSomeNode(this::write));
            repeat(stormy ? 20 : 60, () -> onSomeNode(this::read));
            repeat(
                    stormy ? 50 : 500,
                    () -> cluster.nodes.stream()
                            .filter(node -> cluster.chance(0.5))
                            .forEach(this::startIfStopped));
            cluster.run(stormy ? 4_000 : 15_000);
            recover();
            return cluster;
        } finally {
            cluster.running().forEach(node -> node.crash(FaultyFiles.Unsynced.LOST));
        }
    }

    private void recover() {
        cluster.trace("end of faults");
        faulty = false;
        cluster.lossRate = cluster.duplicationRate = cluster.delayRate = cluster.shorteningRate = 0;
        cluster.restoreLinks();
        for (Node node : cluster.nodes) {
            node.disk.crashAtOperation(-1);
            startIfStopped(node);
        }
        updateViews();
        for (int waited = 0; waited < RECOVERY_MILLIS; waited += 500) {
            cluster.run(500);
            if (hasRecovered()) {
                cluster.count("recovery");
                return;
            }
        }
        checker.check(hasLostAMajorityOfDirectories(), Rule.PROGRESS, "the cluster did not recover: %s", describe());
        checker.throwIfViolated();
    }

    /**
     * Returns whether the cluster has recovered. All requests must have ended, every member must be able to vote, and
     * all nodes must be able to read a new write.
     */
    private boolean hasRecovered() {
        requests.removeIf(request -> request.result().isDone());
        List<Node> leaders = leaders();
        if (leaders.size() != 1
                || !requests.isEmpty()
                || intactSeats(checker.members()) < checker.members().seats().size()) {
            return false;
        }
        CompletableFuture<?> write = write(leaders.get(0));
        cluster.run(100);
        List<CompletableFuture<List<String>>> reads =
                cluster.nodes.stream().map(this::read).toList();
        cluster.run(100);
        return Scenario.succeeded(write)
                && reads.stream()
                        .allMatch(
                                read -> Scenario.succeeded(read) && read.join().equals(checker.commands()));
    }

    /** Returns whether the cluster is right to stay unavailable. */
    private boolean hasLostAMajorityOfDirectories() {
        Stream<Members> uncommitted = cluster.nodes.stream()
                .filter(node -> node.raft.lastAppended() > checker.commitIndex())
                .map(node -> node.safeRaft().status().members());
        return Stream.concat(Stream.of(checker.members()), uncommitted)
                .anyMatch(members -> members.isFounded() && intactSeats(members) < members.majority());
    }

    private long intactSeats(Members members) {
        return cluster.nodes.stream()
                .filter(node -> members.hasSeat(new Identity(node.name, node.disk.storageId)))
                .count();
    }

    private String describe() {
        StringBuilder text = new StringBuilder("waiting for ")
                .append(requests.stream()
                        .map(request -> request.description() + " on " + request.node().name)
                        .toList());
        for (Node node : cluster.nodes) {
            text.append(String.format(
                    "%n%s (%d): log %d to %d, commit %d, applied %d, checkpoint %d, %s, %s",
                    node.name,
                    node.disk.storageId,
                    node.safeRaft().firstIndex(),
                    node.raft.lastAppended(),
                    node.raft.commitIndex(),
                    node.state.appliedIndex(),
                    node.disk.checkpoint.point().index(),
                    node.safeRaft().status(),
                    node.safeRaft().electionProblem()));
        }
        return text.toString();
    }

    // Clients

    private CompletableFuture<?> write(Node node) {
        String command = "w" + writes++;
        return track(
                node,
                "write",
                node.write(command).whenComplete((ignored, error) -> checker.onWriteOutcome(command, error)));
    }

    private CompletableFuture<List<String>> read(Node node) {
        int size = checker.commands().size();
        return track(node, "read", node.read().thenApply(seen -> {
            checker.onRead(node, size, seen);
            return seen;
        }));
    }

    private <T> CompletableFuture<T> track(Node node, String description, CompletableFuture<T> result) {
        requests.add(new Request(node, description, result));
        CompletableFuture<?> unused = result.thenRun(() -> cluster.count(description));
        node.step();
        return result;
    }

    // Faults

    private void partition() {
        cluster.restoreLinks();
        List<Node> side =
                cluster.nodes.stream().filter(node -> random.nextBoolean()).toList();
        cutWhere((from, to) -> side.contains(from) != side.contains(to));
    }

    private void cutSomeLinks() {
        cutWhere((from, to) -> cluster.chance(0.2));
    }

    private void isolateALeader() {
        cluster.restoreLinks();
        onSomeNode(leader -> cutWhere((from, to) -> from.equals(leader) || to.equals(leader)));
    }

    /** Cuts off a minority of the members without changing any view, and starts an election among the other nodes. */
    private void overthrowTheLeader() {
        Members members = checker.members();
        List<String> names = new ArrayList<>(members.names());
        Collections.shuffle(names, random);
        List<String> minority = names.subList(0, Math.max(0, names.size() - members.majority()));
        cluster.restoreLinks();
        for (String inside : minority) {
            for (String outside : SimulatedCluster.NAMES) {
                if (!minority.contains(outside)) {
                    cluster.cut(inside, outside);
                    cluster.cut(outside, inside);
                }
            }
        }
        cluster.running().stream()
                .filter(node -> names.contains(node.name) && !minority.contains(node.name))
                .max(Comparator.comparingLong(node -> node.raft.currentTerm() * 2 + random.nextInt(2)))
                .ifPresent(node -> node.campaign(() -> {}));
    }

    private void restoreLinks() {
        cluster.restoreLinks();
        updateViews();
    }

    private void cutWhere(BiPredicate<Node, Node> chosen) {
        for (Node from : cluster.nodes) {
            cluster.nodes.stream()
                    .filter(to -> !to.equals(from) && chosen.test(from, to))
                    .forEach(to -> cluster.cut(from.name, to.name));
        }
        if (random.nextBoolean()) {
            updateViews();
        }
    }

    private void crash() {
        onSomeNode(node -> {
            node.crash(pick(List.of(FaultyFiles.Unsynced.values())));
            cluster.count("crash");
            if (random.nextBoolean()) {
                startIfStopped(node);
            }
        });
    }

    private void crashDuringAWrite() {
        onSomeNode(node -> node.disk.crashAtOperation(random.nextInt(6)));
    }

    private void pause() {
        onSomeNode(node -> node.pausedUntil = cluster.now() + random.nextInt(2_500));
    }

    /** Gives one node a view of its own, with any coordinator. */
    private void confuseAView() {
        onSomeNode(node -> {
            List<Address> view = new ArrayList<>();
            cluster.nodes.stream()
                    .filter(other -> other.equals(node) || cluster.chance(0.8))
                    .forEach(other -> view.add(other.address));
            Collections.shuffle(view, random);
            show(node, view);
        });
    }

    /** Lets several nodes coordinate an election at about the same time. */
    private void forceElections() {
        cluster.running().stream().filter(node -> cluster.chance(0.3)).forEach(node -> node.campaign(() -> {}));
    }

    private void compact() {
        for (Node node : cluster.running()) {
            if (random.nextBoolean()) {
                boolean ignoreFollowers = random.nextBoolean();
                track(
                        node,
                        "compaction",
                        node.state
                                .checkpoint()
                                .thenAccept(index -> node.safeRaft().compact(index, ignoreFollowers)));
            }
        }
    }

    private void changeMembers() {
        onSomeNode(node -> {
            for (int left = 1 + random.nextInt(2); left > 0; left--) {
                String name = pick(SimulatedCluster.NAMES);
                boolean add = !node.raft.members().contains(name);
                track(
                        node,
                        add ? "addServer" : "removeServer",
                        node.safeRaft()
                                .changeMembers(
                                        name,
                                        add ? InternalCommand.Type.addServer : InternalCommand.Type.removeServer));
            }
        });
    }

    private void transferLeadership() {
        onSomeNode(node -> track(node, "transfer", node.safeRaft().transferLeadership(pick(SimulatedCluster.NAMES))));
    }

    /** Replaces a node's directory with an empty one. */
    private void wipe() {
        onSomeNode(node -> {
            Members members = checker.members();
            if (wipes < 3 && (!members.isFounded() || intactSeats(members) > members.majority())) {
                wipes++;
                cluster.count("lost directory");
                cluster.trace("wipe " + node.name);
                node.crash(FaultyFiles.Unsynced.LOST);
                node.disk = new SafeDisk(bug.storageIdAfterWipe(node.disk.storageId, random.nextLong() | 1));
                startIfStopped(node);
            }
        });
    }

    private void startIfStopped(Node node) {
        if (!node.isRunning()) {
            requests.removeIf(request -> request.node().equals(node));
            node.boot();
            checker.throwIfViolated();
            updateViews();
        }
    }

    /** Gives each node the view that a failure detector would produce. While faults occur, the views arrive late. */
    private void updateViews() {
        for (Node node : cluster.nodes) {
            cluster.after(
                    faulty ? random.nextInt(200) : 0,
                    () -> show(
                            node,
                            cluster.running().stream()
                                    .filter(other -> !cluster.isCut(other.name, node.name))
                                    .map(other -> other.address)
                                    .toList()));
        }
    }

    private void show(Node node, List<Address> view) {
        if (node.isRunning()) {
            node.raft.handleView(View.create(view.get(0), 1, view));
            node.step();
        }
    }

    /** Runs an action on a running node, which in most cases is a node that considers itself the leader. */
    private void onSomeNode(Consumer<Node> action) {
        List<Node> candidates = leaders().isEmpty() || cluster.chance(0.4) ? cluster.running() : leaders();
        if (!candidates.isEmpty()) {
            action.accept(pick(candidates));
        }
    }

    private List<Node> leaders() {
        return cluster.running().stream()
                .filter(node -> node.safeRaft().status().leading())
                .toList();
    }

    private void repeat(int meanMillis, Runnable action) {
        cluster.after(random.nextInt(2 * meanMillis), () -> {
            if (faulty) {
                action.run();
                repeat(meanMillis, action);
            }
        });
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
