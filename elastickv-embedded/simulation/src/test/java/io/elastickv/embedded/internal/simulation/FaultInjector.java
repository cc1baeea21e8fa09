package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.internal.simulation.SimulatedDisk.Unsynced;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Injects the faults of a scenario, and ends them. */
final class FaultInjector {

    private final Simulation simulation;
    private final VirtualTime time;
    private final Network network;

    FaultInjector(Simulation simulation) {
        this.simulation = simulation;
        this.time = simulation.time;
        this.network = simulation.network;
    }

    void plan() {
        for (Fault fault : simulation.scenario.faults) {
            Runnable inject = () -> {
                if (simulation.happens(fault) && !simulation.healed) {
                    happen(fault);
                }
            };
            if (simulation.services != null) {
                simulation.services.triggers.plan(fault, inject);
            } else if (simulation.happens(fault)) {
                time.at(fault.atNanos(), inject);
            }
        }
    }

    private void happen(Fault fault) {
        simulation.note(fault.seed());
        SplittableRandom random = new SplittableRandom(fault.seed());
        Node node = victim(fault, random);
        if (simulation.services != null) {
            simulation.services.trace(() -> "fault " + fault + " hits " + node.name);
        }
        Node other = present(fault.other());
        long lasts = fault.lastsNanos();
        switch (fault.kind()) {
            case KILL -> stop(node, lasts, random);
            case POWER_CUT -> {
                if (simulation.scenario.memory && !mayLose(node)) {
                    return;
                }
                suspect(node, false, random);
                node.powerCut(unsynced(random));
                restartAfter(random.nextInt(3) == 0 ? 1 + lasts / 1000 : lasts / 4, node);
            }
            case POWER_CUT_OF_ALL -> {
                if (simulation.scenario.memory) {
                    return; // Without fsync, this fault would lose acknowledged writes.
                }
                for (Node each : simulation.nodes) {
                    each.powerCut(unsynced(random));
                    restartAfter(1 + random.nextLong(lasts / 4), each);
                }
            }
            case CRASH_WHILE_WRITING -> node.disk.crashIn(random.nextInt(12));
            case PAUSE -> pause(node, lasts, random);
            case CUT_OFF -> {
                network.isolate(node.number, true);
                suspect(node, false, random);
                time.after(lasts, () -> network.isolate(node.number, false));
            }
            case CUT_LEADER_OFF -> {
                Node leader = leader(simulation.anyGroup(random));
                if (leader != null) {
                    // Clients can still reach the isolated leader, which must neither serve reads nor acknowledge
                    // writes.
                    for (Node peer : simulation.nodes) {
                        network.setCut(leader.number, peer.number, true);
                        network.setCut(peer.number, leader.number, true);
                    }
                    suspect(leader, false, random);
                    if (random.nextInt(3) == 0) {
                        // The old leader restarts with entries that no other replica has.
                        time.after(lasts * 3 / 4, () -> {
                            if (!simulation.healed) {
                                leader.kill();
                            }
                        });
                        restartAfter(lasts, leader);
                    }
                    time.after(lasts, () -> network.isolate(leader.number, false));
                }
            }
            case CUT_ONE_WAY -> {
                network.setCut(node.number, other.number, true);
                time.after(lasts, () -> network.setCut(node.number, other.number, false));
            }
            case HALVES -> {
                network.halve(random.nextLong());
                time.after(lasts, network::reconnect);
            }
            case LOSSY -> {
                network.dropRate = 0.4 * random.nextDouble();
                network.duplicateRate = 0.4 * random.nextDouble();
                time.after(lasts, () -> {
                    network.dropRate = 0;
                    network.duplicateRate = 0;
                });
            }
            case SLOW_NETWORK -> {
                network.maxDelayNanos = (1 + random.nextInt(4)) * simulation.scenario.electionNanos / 4;
                time.after(lasts, () -> network.maxDelayNanos = simulation.scenario.maxDelayNanos);
            }
            case SLOW_DISK -> {
                node.maxSyncNanos = (1 + random.nextInt(4)) * simulation.scenario.electionNanos / 2;
                time.after(lasts, () -> node.maxSyncNanos = simulation.scenario.maxSyncNanos);
            }
            case CLOCK_JUMP -> jump(node, random);
            case TRANSFER ->
                node.withReplicas(replica -> replica.group.leadership().transferTo(other.name, Long.MAX_VALUE));
            case HAND_OVER ->
                node.withReplicas(replica -> replica.group.leadership().handOver(any -> true));
            case CAMPAIGN ->
                node.withReplicas(replica -> replica.group.leadership().campaign());
            case FALSE_SUSPICION ->
                node.withReplicas(replica -> replica.group.members().peerReachable(other.name, false));
            case WRITE_ERROR -> node.disk.failIn(random.nextInt(12));
            case READ_ERROR -> node.disk.failReadIn(random.nextInt(6));
            case FULL_DISK -> node.disk.setFull(true);
            case BIT_FLIP -> flip(node);
            case APPLY_FAILS -> {
                if (node.process() != null) {
                    node.process().failToApply();
                }
            }
            case WIPE -> {
                if (mayLose(node)) {
                    node.wipe();
                }
            }
            case MOVE -> {
                if (noneIsDamaged()) {
                    simulation.move(random.nextInt(simulation.scenario.groups), node, other, lasts);
                }
            }
        }
    }

    /**
     * Kills the node's process. If the process runs services such as locks and watches, this method sometimes closes
     * the services first.
     */
    private void stop(Node node, long lasts, SplittableRandom random) {
        SimProcess process = node.process();
        Runnable kill = () -> {
            suspect(node, false, random);
            node.kill();
            restartAfter(random.nextInt(3) == 0 ? 1 + lasts / 1000 : lasts / 4, node);
        };
        if (process == null || process.client == null || process.client.closing || random.nextInt(4) > 0) {
            kill.run();
        } else {
            Objects.requireNonNull(simulation.services).closeServices(process.client, kill);
        }
    }

    private Node victim(Fault fault, SplittableRandom random) {
        if (fault.hitsLeader()) {
            Node leader = leader(simulation.anyGroup(random));
            if (leader != null) {
                return leader;
            }
        }
        return present(fault.node());
    }

    private Node present(int number) {
        return simulation.present.get(number % simulation.present.size());
    }

    private @Nullable Node leader(int group) {
        Replica leader = simulation.leader(group);
        return leader == null ? null : leader.process.node;
    }

    private static Unsynced unsynced(SplittableRandom random) {
        return List.of(Unsynced.LOST, Unsynced.KEPT, Unsynced.SOME).get(random.nextInt(3));
    }

    private void jump(Node node, SplittableRandom random) {
        if (simulation.services != null) {
            node.wallOffsetMillis = simulation.services.plan.clockOffsetMillis(random);
            return;
        }
        long[] reach = {10, 1_000, 60_000, 3_600_000};
        long most = reach[random.nextInt(reach.length)];
        if (simulation.scenario.elastic) {
            most = Math.min(most, 1_000);
        }
        node.wallOffsetMillis += random.nextLong(-most, most + 1);
    }

    /**
     * Returns whether the simulation may destroy data on this node. The answer is true only if every replica that was
     * lost earlier has been replaced, because no protocol survives the loss of a majority.
     */
    private boolean mayLose(Node node) {
        return noneIsDamaged() && node.state != Node.State.REFUSED && simulation.canLoseOne();
    }

    private boolean noneIsDamaged() {
        return simulation.nodes.stream().noneMatch(each -> each.damaged);
    }

    private void flip(Node node) {
        if (mayLose(node)) {
            String where = node.disk.flip(Path.of("/" + node.name));
            if (where != null) {
                node.damaged = true;
                simulation.flips++;
            }
        }
    }

    /**
     * Pauses the node's process. Half of the pauses are five times as long as other faults. During those pauses, the
     * leaders change and the failure detectors may notice the pause. The process may then be paused again after it has
     * run for a moment.
     */
    private void pause(Node node, long lasts, SplittableRandom random) {
        SimProcess paused = node.process();
        if (paused == null || simulation.healed) {
            return;
        }
        paused.pause();
        if (random.nextBoolean()) {
            time.after(lasts, paused::resume);
            return;
        }
        for (Node each : simulation.nodes) {
            time.after(
                    1 + random.nextLong(simulation.scenario.electionNanos / 20),
                    () -> each.withReplicas(
                            replica -> replica.group.leadership().handOver(any -> true)));
        }
        suspect(node, false, random);
        time.after(5 * lasts, paused::resume);
        if (random.nextBoolean()) {
            time.after(5 * lasts + 1 + random.nextLong(2 * MILLI), () -> pause(node, lasts, random));
        }
    }

    private void restartAfter(long nanos, Node node) {
        time.after(nanos, () -> {
            if (node.state == Node.State.DOWN) {
                node.start();
                suspect(node, true, new SplittableRandom(nanos));
            }
        });
    }

    /** With a probability of one half, makes the other nodes' failure detectors report the node's reachability. */
    private void suspect(Node node, boolean reachable, SplittableRandom random) {
        if (random.nextBoolean()) {
            long after = random.nextLong(simulation.scenario.electionNanos / (random.nextBoolean() ? 2 : 20));
            time.after(after + MILLI, () -> {
                for (Node each : simulation.nodes) {
                    if (each != node) {
                        each.withReplicas(replica -> replica.group.members().peerReachable(node.name, reachable));
                    }
                }
            });
        }
    }

    /** Ends all temporary faults and restarts the stopped nodes. */
    void heal() {
        network.heal();
        for (Node node : simulation.nodes) {
            node.maxSyncNanos = simulation.scenario.maxSyncNanos;
            node.disk.setFull(false);
            node.disk.disarm();
            if (node.process() != null) {
                node.process().resume();
            }
            node.start();
        }
        for (Node node : simulation.nodes) {
            for (Node other : simulation.nodes) {
                node.withReplicas(replica -> replica.group.members().peerReachable(other.name, true));
            }
        }
    }
}
