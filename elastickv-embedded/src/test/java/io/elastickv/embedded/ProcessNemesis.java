package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Kills, pauses, continues and restarts the processes of a {@link ProcessCluster} at random moments, several at a time
 * too, so that at times no majority is left; and starts second nodes on the directories of those that run. Never sends
 * two members' disks away: what was synced stays.
 */
final class ProcessNemesis {

    private final ProcessCluster cluster;
    private final ProcessHistories histories;
    private final SplittableRandom random;
    private final List<String> log = new ArrayList<>();
    private int kills;
    private int pauses;

    ProcessNemesis(ProcessCluster cluster, ProcessHistories histories, long seed) {
        this.cluster = cluster;
        this.histories = histories;
        this.random = new SplittableRandom(seed);
    }

    /**
     * Does faults for about {@code nanos}, then lets all members run and waits until they serve; what was done, in
     * words.
     */
    String run(long nanos) {
        log.clear();
        long endNanos = System.nanoTime() + nanos;
        while (System.nanoTime() - endNanos < 0) {
            hold(10, 1_500);
            int victim = random.nextInt(cluster.size());
            int other = (victim + 1 + random.nextInt(cluster.size() - 1)) % cluster.size();
            switch (random.nextInt(9)) {
                case 0, 1, 2 -> kill(victim);
                case 3 -> pause(victim);
                case 4 -> {
                    pause(victim);
                    hold(0, 300);
                    kill(other);
                }
                case 5 -> {
                    pause(victim);
                    hold(0, 2_500);
                    kill(victim);
                }
                case 6 -> {
                    log.add("kill all");
                    kills += cluster.size();
                    cluster.killAll();
                }
                case 7 -> intrude(victim);
                default -> {
                    kill(victim);
                    hold(0, 200);
                    kill(other);
                }
            }
            hold(0, 2_500);
            repair();
        }
        cluster.awaitServing();
        return log.toString();
    }

    private void kill(int member) {
        if (cluster.isRunning(member)) {
            log.add("kill " + member);
            kills++;
            cluster.kill(member);
        }
    }

    /** As by a supervisor that takes it for dead: in the member's process first, then in one of its own. */
    private void intrude(int member) {
        if (cluster.isRunning(member) && !cluster.isPaused(member)) {
            log.add("intrude on " + member);
            // A member that is still starting may not have locked its directory yet, and would be the one to be
            // refused.
            cluster.awaitServing();
            cluster.member(member).startAgain();
            ProcessMember second = cluster.launch(member);
            assertThat(second.awaitExit()).as(second.output()).isEqualTo(3);
            assertThat(second.output()).contains("in use by another node");
        }
    }

    private void pause(int member) {
        if (cluster.isRunning(member) && !cluster.isPaused(member)) {
            log.add("pause " + member);
            pauses++;
            cluster.pause(member);
        }
    }

    /** All go on; at times the next fault comes before they serve. */
    private void repair() {
        for (int i = 0; i < cluster.size(); i++) {
            if (cluster.isPaused(i)) {
                log.add("continue " + i);
                cluster.resume(i);
            } else if (!cluster.isRunning(i)) {
                log.add("start " + i);
                cluster.start(i);
                histories.join(i);
            }
        }
        if (random.nextInt(3) > 0) {
            cluster.awaitServing();
        }
    }

    private void hold(int leastMillis, int mostMillis) {
        LockSupport.parkNanos(random.nextInt(leastMillis, mostMillis) * 1_000_000L);
    }

    /** How many processes were killed. */
    int kills() {
        return kills;
    }

    /** How many processes were paused. */
    int pauses() {
        return pauses;
    }
}
