package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.SimCluster.Profile;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Injects the faults into a {@link SimCluster}. */
final class SimFaults {

    private static final long MILLI = SimCluster.MILLI;

    private final SimCluster c;
    private final SplittableRandom random;
    private final Profile profile;
    private final int checkpointPercent;
    private final boolean checkpointsWhenQuiet;
    private final boolean disksLoseData;

    private @Nullable SimNode firstLeader;
    private long competitionUntilNanos;
    private long calmUntilNanos;

    final SimPauses pauses;

    int wiped;
    int memoriesLost;
    int statesLost;
    int powerCuts;

    /** The number of faults that hit a quiescent group. */
    int whileQuiescent;

    SimFaults(SimCluster cluster) {
        c = cluster;
        random = c.random;
        profile = c.profile;
        int[] percents = {0, 2, 10, 30};
        checkpointPercent = profile == Profile.SNAPSHOTS ? 30 : percents[random.nextInt(percents.length)];
        checkpointsWhenQuiet = random.nextBoolean();
        disksLoseData = profile == Profile.SNAPSHOTS
                || (profile != Profile.LONG_PAUSES && random.nextInt(profile == Profile.MEMBERSHIP ? 2 : 3) == 0);
        pauses = new SimPauses(cluster);
    }

    void begin() {
        c.after(random.nextLong(100 * MILLI), this::injectFault);
    }

    private SimNode any() {
        return c.nodes.get(random.nextInt(c.nodes.size()));
    }

    private void injectFault() {
        if (!c.faulty) {
            return;
        }
        boolean rare = profile == Profile.SHORT_LIVED_LEADERS || profile == Profile.LONG_PAUSES || c.pairs != null;
        c.after(random.nextLong((c.mutation.idles() ? 600 : rare ? 300 : 60) * MILLI), this::injectFault);
        if (c.nowNanos < calmUntilNanos) {
            return;
        }
        if (c.nodes.stream().anyMatch(node -> node.up() && node.core().isQuiescent())) {
            whileQuiescent++;
        }
        if (c.leases.race()) {
            return;
        }
        if (profile == Profile.CONTESTED_ELECTIONS && random.nextBoolean()) {
            contest();
            return;
        }
        if (profile == Profile.MEMBERSHIP && random.nextInt(3) == 0) {
            competingLeaders();
            return;
        }
        if (profile == Profile.LATE_DUPLICATES && random.nextBoolean()) {
            c.duplicateRate = 0.5;
            c.maxDelayNanos = (1 + random.nextInt(20)) * MILLI;
            c.nodes.stream()
                    .filter(n -> n.up() && n.core().role() == Role.LEADER)
                    .findAny()
                    .ifPresent(this::leaveInMinority);
            c.after(random.nextLong(120 * MILLI), c::reconnect);
            return;
        }
        if (profile == Profile.POWER_CUTS && random.nextInt(8) == 0) {
            cutThePower();
            return;
        }
        SimNode node = any();
        if (c.pairs != null && random.nextInt(4) == 0) {
            c.pairs.race(node);
            return;
        }
        if (profile == Profile.LONG_PAUSES && random.nextInt(3) == 0) {
            pauses.pause(node);
            return;
        }
        switch (random.nextInt(disksLoseData ? 17 : 14)) {
            case 0, 1 -> crash(node, 200 * MILLI);
            case 2 -> c.nodes.forEach(each -> crash(each, 50 * MILLI)); // A power cut.
            case 3 -> {
                if (node.running()) {
                    pause(node, random.nextLong(300 * MILLI));
                }
            }
            case 4 -> twoHalves();
            case 5 -> { // Isolate one member, preferably the leader.
                int alone = node.place;
                for (SimNode each : c.nodes) {
                    if (each.up() && each.core().role() == Role.LEADER) {
                        alone = each.place;
                    }
                }
                isolate(alone, random.nextBoolean());
            }
            case 6 -> c.cut[random.nextInt(c.nodes.size())][random.nextInt(c.nodes.size())] = true;
            case 7, 8 -> c.reconnect();
            case 9 -> {
                c.dropRate = random.nextInt(3) == 0 ? random.nextDouble() * 0.3 : 0;
                c.duplicateRate = random.nextInt(3) == 0 ? random.nextDouble() * 0.3 : 0;
                c.maxDelayNanos = (random.nextInt(4) == 0 ? 60 : 1 + random.nextInt(5)) * MILLI;
            }
            case 10 -> c.maxFsyncNanos = (random.nextInt(4) == 0 ? 80 : 1 + random.nextInt(4)) * MILLI;
            case 11 -> {
                for (SimNode each : c.nodes) {
                    if (each.leads() && each.core().configuration().isVoter(node.name)) {
                        each.core().transferLeadership(node.name);
                        each.drainSometimes();
                    }
                }
            }
            case 12 -> contest();
            case 13 -> {
                if (node.running()) {
                    node.core().peerReachable(any().name, random.nextBoolean());
                    node.drainSometimes();
                }
            }
            case 14 -> wipe(node);
            default -> loseMemory(node);
        }
    }

    // ---- processes

    private void crash(SimNode node, long downNanos) {
        if (node.up()) {
            c.resume(node);
            if (c.leases.sparesProcess()) {
                node.close();
            } else {
                node.crash();
            }
            c.after(random.nextLong(downNanos), () -> restart(node));
        }
    }

    private void restart(SimNode node) {
        if (node.leases.restartInNanos() > 0) {
            c.after(node.leases.restartInNanos(), () -> restart(node));
        } else if (!node.up()) {
            node.start();
        }
    }

    void pause(SimNode node, long nanos) {
        node.paused = true;
        node.leases.paused();
        c.pausedRecentlyNanos = Math.max(c.pausedRecentlyNanos, Math.max(400 * MILLI, 2 * nanos));
        c.after(nanos, () -> c.resume(node));
    }

    void crashBriefly(SimNode node) {
        if (c.faulty) {
            crash(node, MILLI);
        }
    }

    void campaign(SimNode node) {
        if (node.running()) {
            node.tickCore();
            node.core().campaign();
            node.drainSometimes();
        }
    }

    // ---- disks

    private boolean mayImpair(SimNode node) {
        return !c.isGone(node.name) && c.survive(c.possibleConfigurations(), node.name);
    }

    private boolean wipe(SimNode node) {
        // Only the administrator can add the replacement member.
        if (!c.admin.active() || node.disk.memoryLost() || !mayImpair(node)) {
            return false;
        }
        c.resume(node);
        node.wipe();
        wiped++;
        c.after(random.nextLong(30 * MILLI), () -> restart(node));
        return true;
    }

    /** Tries to wipe one more follower after the cluster has recovered, and returns whether a follower was wiped. */
    boolean lastWipe() {
        List<String> voters = c.oracle.committedConfiguration().voters();
        SimNode node = c.nodeOf(voters.get(random.nextInt(voters.size())));
        if (!disksLoseData || node.core().role() == Role.LEADER || !wipe(node)) {
            return false;
        }
        restart(node);
        return true;
    }

    /** Cuts the power of a machine that runs without fsync. Configuration entries are synced even in that mode. */
    private void loseMemory(SimNode node) {
        if (!node.up() || node.disk.memoryLost() || !mayImpair(node)) {
            return;
        }
        c.resume(node);
        node.crash();
        long kept =
                node.disk.log.baseIndex() + random.nextLong(node.disk.log.lastIndex() - node.disk.log.baseIndex() + 1);
        for (LogEntry synced : node.disk.log.configurationEntries()) {
            kept = Math.max(kept, synced.index());
        }
        node.disk.loseMemory(random.nextBoolean() ? kept : Math.max(kept, node.disk.log.lastIndex() - 5));
        memoriesLost++;
        c.after(random.nextLong(60 * MILLI), () -> restart(node));
    }

    /**
     * Cuts the power of all machines while the logs are not synced. Each node keeps a different prefix of the log.
     * Checkpoints are always synced, so a node's checkpoint may be newer than the node's last remaining log entry.
     */
    private void cutThePower() {
        if (c.nodes.stream().anyMatch(SimNode::impaired)) {
            return; // The cluster is still recovering from an earlier loss.
        }
        powerCuts++;
        for (SimNode node : c.nodes) {
            c.resume(node);
            if (node.up()) {
                node.crash();
            }
            SimLog log = node.disk.log;
            long all = log.lastIndex() - log.baseIndex();
            long written = random.nextInt(3) == 0 ? all : random.nextLong(all + 1);
            node.disk.loseMemory(log.baseIndex() + written);
            // Some nodes restart much later than others. Some nodes restart before the operator has allowed them to
            // continue despite the lost entries.
            c.after(random.nextLong((random.nextInt(3) == 0 ? 4_000 : 60) * MILLI), () -> restart(node));
        }
        c.oracle.powerCut();
        if (random.nextBoolean()) {
            c.reconnect();
            calmUntilNanos = c.nowNanos + 2_000 * MILLI; // Lets the running nodes continue without the others.
        }
    }

    /** Decides whether the node finds its newest checkpoint unreadable at startup. */
    boolean damagesCheckpoint(SimNode node, boolean losesState) {
        if (!c.faulty || !disksLoseData || random.nextInt(6) != 0 || (losesState && !mayImpair(node))) {
            return false;
        }
        if (losesState) {
            statesLost++;
        }
        return true;
    }

    void maybeCheckpoint(SimNode node) {
        int percent = profile == Profile.LONG_PAUSES && node.place % 2 == 0 ? 30 : checkpointPercent;
        if ((c.faulty || checkpointsWhenQuiet) && random.nextInt(100) < percent) {
            node.checkpoint();
        }
    }

    // ---- network

    private void twoHalves() {
        c.reconnect();
        boolean[] side = new boolean[c.nodes.size()];
        for (int i = 0; i < side.length; i++) {
            side[i] = random.nextBoolean();
        }
        for (int i = 0; i < side.length; i++) {
            for (int j = 0; j < side.length; j++) {
                c.cut[i][j] = side[i] != side[j];
            }
        }
    }

    /**
     * Isolates a member. If {@code detected} is true, the failure detectors of the other members report the failure.
     */
    void isolate(int alone, boolean detected) {
        for (int i = 0; i < c.nodes.size(); i++) {
            c.cut[i][alone] = true;
            c.cut[alone][i] = true;
            SimNode node = c.nodes.get(i);
            if (detected && i != alone && node.running()) {
                node.core().peerReachable(c.nodes.get(alone).name, false);
                node.drainSometimes();
            }
        }
    }

    /** Cuts the leader off from the majority. In a large group, one follower can remain with the leader. */
    private void leaveInMinority(SimNode leader) {
        isolate(leader.place, true);
        if (c.nodes.size() >= 5) {
            int follower = any().place;
            isolate(follower, false);
            c.cut[leader.place][follower] = false;
            c.cut[follower][leader.place] = false;
        }
    }

    // ---- composite faults

    /**
     * Restarts the leader and makes all nodes campaign almost simultaneously. Some nodes crash and restart right
     * afterwards.
     */
    private void contest() {
        for (SimNode node : c.nodes) {
            if (!node.up()) {
                continue;
            }
            if (node.core().role() == Role.LEADER) {
                crashBriefly(node);
                for (SimNode other : c.nodes) {
                    if (other.running()) {
                        other.core().peerReachable(node.name, false);
                        other.drainSometimes();
                    }
                }
            }
            c.after(random.nextLong(3 * MILLI), () -> campaign(node));
            if (random.nextBoolean()) {
                c.after(MILLI + random.nextLong(8 * MILLI), () -> crashBriefly(node));
            }
        }
    }

    /** Reacts to a node that has just won an election. */
    void elected(SimNode node) {
        SimNode first = firstLeader;
        if (c.faulty && first != null && first != node && c.nowNanos < competitionUntilNanos) {
            secondLeaderElected(node, first);
        } else if (profile == Profile.MEMBERSHIP && random.nextBoolean()) {
            c.after(random.nextLong(3 * MILLI), () -> c.admin.actOn(node));
        }
        if (!c.faulty || profile != Profile.SHORT_LIVED_LEADERS) {
            return;
        }
        long[] lives = {2 * MILLI, 2 * MILLI, 8 * MILLI, 8 * MILLI, 100 * MILLI};
        c.after(random.nextLong(lives[random.nextInt(lives.length)]), () -> {
            if (c.faulty && node.up()) {
                disconnectLeader(node);
                for (int i = 0; i < 2; i++) {
                    SimNode next = any();
                    c.after(random.nextLong(30 * MILLI), () -> campaign(next));
                }
            }
        });
    }

    /** Reacts to a proposed membership change, often by cutting the leader off before the change is committed. */
    void membersChanged(SimNode leader) {
        SimPairs pairs = c.pairs;
        if (pairs != null && random.nextInt(4) == 0) {
            SimNode alone = any();
            c.after(random.nextLong(4 * MILLI), () -> {
                if (c.faulty) {
                    pairs.race(alone);
                }
            });
        }
        if (profile != Profile.MEMBERSHIP || random.nextInt(3) == 0) {
            return;
        }
        boolean away = random.nextBoolean();
        c.after(random.nextLong(3 * MILLI), () -> {
            if (!c.faulty || !leader.up()) {
                return;
            }
            if (away) {
                disconnectLeader(leader);
            } else {
                twoHalves();
                c.after(random.nextLong(200 * MILLI), c::reconnect);
            }
            SimNode next = any();
            c.after(random.nextLong(30 * MILLI), () -> campaign(next));
        });
    }

    /**
     * Creates two leaders with different uncommitted configurations, in three steps:
     *
     * <ul>
     *   <li>The first leader is isolated, and then changes the membership.
     *   <li>A second leader is elected, and immediately proposes a different change.
     *   <li>The network splits. One side has the first leader and one other node, and the other side has the remaining
     *       nodes.
     * </ul>
     */
    private void competingLeaders() {
        for (SimNode node : c.nodes) {
            if (node.leads()) {
                c.reconnect();
                isolate(node.place, true);
                firstLeader = node;
                competitionUntilNanos = c.nowNanos + 300 * MILLI;
                c.admin.actOn(node);
                c.after(100 * MILLI + random.nextLong(300 * MILLI), c::reconnect);
                return;
            }
        }
    }

    private void secondLeaderElected(SimNode second, SimNode first) {
        firstLeader = null;
        SimNode witness = any();
        if (witness == second) {
            return;
        }
        c.reconnect();
        for (SimNode node : c.nodes) {
            for (SimNode apart : List.of(first, witness)) {
                if (node != first && node != witness) {
                    cutOff(node, apart);
                    cutOff(apart, node);
                }
            }
        }
        c.after(1 + random.nextLong(MILLI), () -> c.admin.remove(second, first.name));
        c.after(random.nextLong(60 * MILLI), () -> campaign(first));
        c.after(random.nextLong(60 * MILLI), () -> campaign(first));
    }

    private void cutOff(SimNode from, SimNode to) {
        c.cut[from.place][to.place] = true;
        // Deferred, because the new leader is still processing the effects of its election.
        c.after(1, () -> {
            if (from.running()) {
                from.core().peerReachable(to.name, false);
                from.drainSometimes();
            }
        });
    }

    /** Isolates or crashes the leader. The other nodes detect either failure, so the next election starts soon. */
    private void disconnectLeader(SimNode leader) {
        isolate(leader.place, true);
        if (random.nextBoolean()) {
            c.after(random.nextLong(60 * MILLI), c::reconnect);
        } else {
            crash(leader, 60 * MILLI);
            c.reconnect();
        }
    }
}
