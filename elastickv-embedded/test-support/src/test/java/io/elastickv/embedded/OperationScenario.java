package io.elastickv.embedded;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Describes a placement operation, such as a merge, for a test with real processes. A scenario defines how to prepare
 * the operation, how to recognize the end, and how to clean up afterwards.
 */
public final class OperationScenario {

    private static final Duration TIMEOUT = OperationCrashRig.PATIENCE;
    private static final int MOST_SHARDS = 6;
    /**
     * A number of slots that is small enough for a merge to move their data in one chunk, regardless of how much the
     * test has written.
     */
    private static final int NARROW = 64;
    /** The number of steps that a merge needs to start, move two chunks of data, and move part of the third chunk. */
    private static final int STEPS_OF_PIECES = 12;

    /** The catalog's epoch is constant, because the catalog's ownership never changes. */
    private static final long CATALOG_EPOCH = 1;

    private static final Bytes KEY = Bytes.utf8("relieved");

    private final String name;
    private final int leastSteps;
    private final Consumer<OperationCrashRig> begin;
    private Consumer<OperationCrashRig> prepare = rig -> {};
    private Predicate<OperationCrashRig> ended = rig -> true;
    private boolean begins;
    private Consumer<OperationCrashRig> cleanUp = rig -> {};
    private Predicate<OperationCrashRig> restarts = rig -> true;
    private long knownOperations;
    private int steps = Integer.MAX_VALUE;
    /** The node that the scenario operates on. */
    private String node = "";

    private OperationScenario(String name, int leastSteps, Consumer<OperationCrashRig> begin) {
        this.name = name;
        this.leastSteps = leastSteps;
        this.begin = begin;
    }

    private OperationScenario after(Consumer<OperationCrashRig> preparation) {
        prepare = preparation;
        return this;
    }

    private OperationScenario until(Predicate<OperationCrashRig> end) {
        ended = end;
        return this;
    }

    private OperationScenario then(Consumer<OperationCrashRig> cleaning) {
        cleanUp = cleaning;
        return this;
    }

    private OperationScenario restartingOnce(Predicate<OperationCrashRig> condition) {
        restarts = condition;
        return this;
    }

    /**
     * Declares that only the first {@code count} steps of the operation are distinct. Later steps repeat earlier steps
     * for each further chunk of data.
     */
    private OperationScenario repeatingAfter(int count) {
        steps = count;
        return this;
    }

    public String name() {
        return name;
    }

    /** Returns the minimum number of catalog writes from the start of the operation to its end. */
    public int leastSteps() {
        return leastSteps;
    }

    /** Returns the number of steps after which the steps only repeat. */
    public int steps() {
        return steps;
    }

    public void prepare(OperationCrashRig rig) {
        prepare.accept(rig);
        knownOperations = last(rig.client().operations());
    }

    private static long last(List<OperationInfo> operations) {
        return operations.stream().mapToLong(OperationInfo::id).max().orElse(0);
    }

    public void begin(OperationCrashRig rig) {
        begin.accept(rig);
    }

    public boolean hasEnded(OperationCrashRig rig) {
        // Read the list of operations only once, so that the checks "this operation has started" and "all operations
        // have ended" see the same state.
        List<OperationInfo> operations = rig.client().operations();
        return ended.test(rig)
                && operations.stream().noneMatch(OperationInfo::isRunning)
                && (!begins || last(operations) > knownOperations);
    }

    /** Returns whether the node of the crashed placement driver may be restarted. */
    public boolean restarts(OperationCrashRig rig) {
        return restarts.test(rig);
    }

    public void cleanUp(OperationCrashRig rig) {
        cleanUp.accept(rig);
    }

    public static OperationScenario named(String name) {
        return all().stream()
                .filter(scenario -> scenario.name.equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static OperationScenario asked(String name, int leastSteps, Consumer<OperationCrashRig> begin) {
        OperationScenario scenario = new OperationScenario(name, leastSteps, begin);
        scenario.begins = true;
        return scenario;
    }

    /** Returns all scenarios except {@link #loseForGood}. */
    public static List<OperationScenario> all() {
        return List.of(
                asked("add", 2, rig -> {
                    ShardInfo shard = rig.shard();
                    rig.begin(new Operation.AddReplica(shard.id(), shard.epoch(), rig.freeOf(shard)));
                }),
                asked("remove a follower", 2, rig -> {
                    ShardInfo shard = rig.shard();
                    rig.begin(new Operation.RemoveReplica(shard.id(), shard.epoch(), rig.followerOf(shard)));
                }),
                asked("remove the leader", 2, rig -> {
                    ShardInfo shard = rig.shard();
                    rig.begin(new Operation.RemoveReplica(
                            shard.id(), shard.epoch(), shard.leader().orElseThrow()));
                }),
                asked("move a follower", 3, rig -> {
                    ShardInfo shard = rig.shard();
                    rig.admin().moveReplica(shard.id(), rig.followerOf(shard), rig.freeOf(shard), TIMEOUT);
                }),
                asked("move the leader", 3, rig -> {
                    ShardInfo shard = rig.shard();
                    rig.admin().moveReplica(shard.id(), shard.leader().orElseThrow(), rig.freeOf(shard), TIMEOUT);
                }),
                replace(),
                moveToAStuckNode(),
                asked("transfer", 2, rig -> {
                    ShardInfo shard = rig.shard();
                    rig.admin().transferLeadership(shard.id(), rig.followerOf(shard), TIMEOUT);
                }),
                asked("split", 2, rig -> {
                            ShardInfo shard = rig.anyOf(wide(rig));
                            int first = shard.slots().get(0).first();
                            rig.admin()
                                    .splitShard(
                                            shard.id(),
                                            first + shard.slots().get(0).size() / 2,
                                            TIMEOUT);
                        })
                        .after(OperationScenario::haveFewShards),
                asked("split a window", 4, rig -> {
                            ShardInfo shard = rig.anyOf(wide(rig));
                            int first = shard.slots().get(0).first();
                            int size = shard.slots().get(0).size();
                            SlotRange window = new SlotRange(first + size / 4, first + size / 2);
                            rig.begin(new Operation.SplitShard(
                                    shard.id(), shard.epoch(), List.of(window), rig.followerOf(shard)));
                        })
                        .after(OperationScenario::haveFewShards),
                asked(
                                "merge",
                                6,
                                rig -> rig.admin()
                                        .mergeShards(
                                                rig.client().shards().get(0).id(), TIMEOUT))
                        .after(OperationScenario::haveANarrowShard),
                mergeWhileANodeIsAway("merge while a node is away", OperationScenario::haveANarrowShard),
                mergeWhileANodeIsAway("merge in pieces while a node is away", OperationScenario::haveSomeShards)
                        .repeatingAfter(STEPS_OF_PIECES),
                asked("relieve", 2, OperationScenario::relieve)
                        .until(rig -> isRelieved(rig, true))
                        .then(OperationScenario::endRelief),
                asked("end a relief", 2, OperationScenario::endRelief)
                        .after(rig -> {
                            relieve(rig);
                            OperationCrashRig.await("the key is relieved", () -> isRelieved(rig, true));
                        })
                        .until(rig -> isRelieved(rig, false)),
                join(),
                drain(),
                drainTheDriver(),
                asked("hand over the catalog", 2, rig -> {
                    String leader = rig.catalogLeader();
                    rig.begin(new Operation.TransferLeader(
                            Catalog.GROUP, CATALOG_EPOCH, leader, rig.anyOf(rig.membersBut(leader))));
                }),
                asked(
                        "remove the leader of the catalog",
                        2,
                        rig -> rig.begin(
                                new Operation.RemoveReplica(Catalog.GROUP, CATALOG_EPOCH, rig.catalogLeader()))),
                asked("more replicas", 3, rig -> rig.admin().setReplicationFactor(4, TIMEOUT))
                        .after(rig -> rig.automation(Automation.REPAIRS))
                        .until(rig -> haveReplicas(rig, 4))
                        .then(rig -> rig.admin().setReplicationFactor(3, TIMEOUT)),
                asked("fewer replicas", 3, rig -> rig.admin().setReplicationFactor(3, TIMEOUT))
                        .after(rig -> {
                            rig.automation(Automation.REPAIRS);
                            rig.admin().setReplicationFactor(4, TIMEOUT);
                            OperationCrashRig.await("four replicas", () -> haveReplicas(rig, 4) && isQuiet(rig));
                        })
                        .until(rig -> haveReplicas(rig, 3)));
    }

    private static boolean haveReplicas(OperationCrashRig rig, int count) {
        return rig.client().shards().stream().allMatch(shard -> shard.replicas().size() == count);
    }

    private static boolean isQuiet(OperationCrashRig rig) {
        return rig.client().operations().stream().noneMatch(OperationInfo::isRunning);
    }

    private static void relieve(OperationCrashRig rig) {
        ShardInfo shard = rig.client().shardOfSlot(KeySlot.of(KEY));
        rig.begin(new Operation.RelieveKey(shard.id(), shard.epoch(), KeySlot.of(KEY), KEY));
    }

    private static void endRelief(OperationCrashRig rig) {
        ShardInfo shard = rig.client().shardOfSlot(KeySlot.of(KEY));
        rig.begin(new Operation.EndRelief(shard.id(), shard.epoch(), KeySlot.of(KEY), KEY));
    }

    private static boolean isRelieved(OperationCrashRig rig, boolean expected) {
        return rig.client().loads(TIMEOUT).shards().stream()
                        .flatMap(shard -> shard.hotKeys().stream())
                        .anyMatch(key -> key.key().equals(KEY) && key.relieved())
                == expected;
    }

    private static List<ShardInfo> wide(OperationCrashRig rig) {
        OperationCrashRig.await(
                "leaders",
                () -> rig.client().shards().stream()
                        .allMatch(shard -> shard.leader().isPresent()));
        return rig.client().shards().stream()
                .filter(shard -> shard.slots().get(0).size() > 100)
                .toList();
    }

    private static void haveFewShards(OperationCrashRig rig) {
        while (rig.client().shards().size() > MOST_SHARDS) {
            rig.admin().mergeShards(rig.client().shards().get(0).id(), TIMEOUT);
        }
    }

    private static void haveSomeShards(OperationCrashRig rig) {
        while (rig.client().shards().size() < 3) {
            ShardInfo shard = wide(rig).get(0);
            rig.admin()
                    .splitShard(
                            shard.id(),
                            shard.slots().get(0).first() + shard.slots().get(0).size() / 2,
                            TIMEOUT);
        }
    }

    private static void haveANarrowShard(OperationCrashRig rig) {
        while (rig.client().shards().size() > 1) {
            rig.admin().mergeShards(rig.client().shards().get(0).id(), TIMEOUT);
        }
        rig.admin().splitShard(rig.client().shards().get(0).id(), KeySlot.COUNT - NARROW, TIMEOUT);
    }

    /**
     * Returns a node that has a replica of the shard and is not the catalog leader. The catalog leader runs the
     * operation, and is excluded because the test will crash the leader during the operation.
     */
    private static String victim(OperationCrashRig rig, ShardInfo shard) {
        String driver = rig.catalogLeader();
        return rig.anyOf(
                shard.replicas().stream().filter(node -> !node.equals(driver)).toList());
    }

    private static OperationScenario replace() {
        OperationScenario[] scenario = new OperationScenario[1];
        ShardInfo[] shard = new ShardInfo[1];
        scenario[0] = asked(
                        "replace",
                        3,
                        rig -> rig.begin(new Operation.ReplaceDeadReplica(
                                shard[0].id(), shard[0].epoch(), scenario[0].node, rig.freeOf(shard[0]))))
                .after(rig -> {
                    shard[0] = rig.shard();
                    scenario[0].node = victim(rig, shard[0]);
                    rig.kill(scenario[0].node);
                })
                .then(rig -> rig.start(scenario[0].node));
        return scenario[0];
    }

    /** Moves a replica to a stuck node, which receives the requests only after the operation has been aborted. */
    private static OperationScenario moveToAStuckNode() {
        OperationScenario[] scenario = new OperationScenario[1];
        ShardInfo[] shard = new ShardInfo[1];
        scenario[0] = asked(
                        "move to a stuck node",
                        3,
                        rig -> rig.begin(new Operation.MoveReplica(
                                shard[0].id(), shard[0].epoch(), rig.followerOf(shard[0]), scenario[0].node)))
                .after(rig -> {
                    shard[0] = rig.shard();
                    String driver = rig.catalogLeader();
                    do {
                        scenario[0].node = rig.freeOf(shard[0]);
                    } while (scenario[0].node.equals(driver));
                    rig.pause(scenario[0].node);
                })
                .then(rig -> rig.resume(scenario[0].node));
        return scenario[0];
    }

    private static OperationScenario mergeWhileANodeIsAway(String name, Consumer<OperationCrashRig> shards) {
        OperationScenario[] scenario = new OperationScenario[1];
        scenario[0] = asked(
                        name,
                        6,
                        rig -> rig.admin()
                                .mergeShards(rig.client().shards().get(0).id(), TIMEOUT))
                .after(rig -> {
                    shards.accept(rig);
                    rig.shard();
                    scenario[0].node = victim(rig, rig.client().shards().get(1));
                    rig.kill(scenario[0].node);
                })
                .then(rig -> rig.start(scenario[0].node));
        return scenario[0];
    }

    /**
     * Merges two adjacent shards while the shard with the higher slots has no quorum. Two of that shard's replicas go
     * down, one of them on the node that runs the merge. The outage lasts until the merge is reported as making no
     * progress.
     *
     * <p>The outage of two nodes does not stop the catalog, the Raft group that stores the cluster's layout. The
     * catalog has a replica on all five nodes, and so keeps its quorum.
     */
    public static OperationScenario mergeWhileAMajorityIsAway() {
        OperationScenario[] scenario = new OperationScenario[1];
        scenario[0] = asked(
                        "merge while a majority is away",
                        6,
                        rig -> rig.admin()
                                .mergeShards(rig.client().shards().get(0).id(), TIMEOUT))
                .after(rig -> {
                    while (rig.client().shards().size() > 2) { // The right-hand shard must need more than one chunk.
                        rig.admin().mergeShards(rig.client().shards().get(1).id(), TIMEOUT);
                    }
                    rig.shard();
                    String driver = rig.catalogLeader();
                    scenario[0].node = rig.anyOf(rig.membersBut(driver));
                    haveReplicas(rig, rig.client().shards().get(1).id(), List.of(driver, scenario[0].node));
                    rig.kill(scenario[0].node);
                })
                .restartingOnce(rig -> rig.client().operations().stream()
                        .anyMatch(operation ->
                                operation.isRunning() && operation.note().contains("no progress for")))
                .then(rig -> rig.start(scenario[0].node));
        return scenario[0];
    }

    private static void haveReplicas(OperationCrashRig rig, int id, List<String> nodes) {
        for (String node : nodes) {
            List<String> replicas = rig.client().shards().stream()
                    .filter(shard -> shard.id() == id)
                    .findFirst()
                    .orElseThrow()
                    .replicas();
            if (!replicas.contains(node)) {
                String from = rig.anyOf(replicas.stream()
                        .filter(other -> !nodes.contains(other))
                        .toList());
                rig.admin().moveReplica(id, from, node, TIMEOUT);
            }
        }
    }

    private static OperationScenario join() {
        return new OperationScenario("join", 2, OperationCrashRig::join)
                .until(OperationCrashRig::hasJoined)
                .then(rig -> {
                    rig.awaitWhole("it has joined");
                    rig.leave();
                });
    }

    private static OperationScenario drain() {
        return new OperationScenario("drain", 6, rig -> rig.admin().drainNode(rig.joinedName(), TIMEOUT))
                .after(rig -> {
                    joinAndFill(rig);
                    rig.automation(Automation.REPAIRS);
                })
                .until(rig -> !rig.isMember(rig.joinedName()))
                .then(OperationCrashRig::forgetLeft);
    }

    private static void joinAndFill(OperationCrashRig rig) {
        rig.join();
        OperationCrashRig.await("the node has joined", rig::hasJoined);
        OperationCrashRig.await("it has a replica", () -> {
            ShardInfo shard = rig.shard();
            try {
                rig.admin().moveReplica(shard.id(), rig.followerOf(shard), rig.joinedName(), TIMEOUT);
                return true;
            } catch (UnavailableException e) {
                return false; // On a busy machine, a move may time out and be rolled back.
            }
        });
    }

    /**
     * Drains the node that leads the catalog (the Raft group that stores the cluster's layout). That node also runs the
     * drain, so another node must take over the drain midway.
     */
    private static OperationScenario drainTheDriver() {
        return new OperationScenario("drain the driver", 6, rig -> rig.admin().drainNode(rig.joinedName(), TIMEOUT))
                .after(rig -> {
                    joinAndFill(rig);
                    rig.begin(new Operation.MoveReplica(
                            Catalog.GROUP, CATALOG_EPOCH, rig.catalogLeader(), rig.joinedName()));
                    OperationCrashRig.await("the node leads the catalog", () -> leadsTheCatalog(rig, rig.joinedName()));
                    rig.automation(Automation.REPAIRS);
                })
                .until(rig -> !rig.isMember(rig.joinedName()))
                .then(OperationCrashRig::forgetLeft);
    }

    /**
     * Returns whether the node is the Raft leader of the catalog, which stores the cluster's layout. If another node is
     * the leader, also starts a leadership transfer to the given node. The given node must have a catalog replica.
     */
    private static boolean leadsTheCatalog(OperationCrashRig rig, String node) {
        String leader = rig.catalogLeader();
        if (isQuiet(rig) && !leader.equals(node)) {
            rig.begin(new Operation.TransferLeader(Catalog.GROUP, CATALOG_EPOCH, leader, node));
        }
        return leader.equals(node) && isQuiet(rig);
    }

    /** Keeps a node down beyond the grace period, so that the cluster replaces its replica and removes the node. */
    public static OperationScenario loseForGood() {
        return new OperationScenario("lose a node for good", 4, OperationCrashRig::lose)
                .after(rig -> {
                    joinAndFill(rig);
                    rig.automation(Automation.REPAIRS);
                })
                .until(rig -> !rig.isMember(rig.joinedName()))
                .then(OperationCrashRig::forgetLost);
    }
}
