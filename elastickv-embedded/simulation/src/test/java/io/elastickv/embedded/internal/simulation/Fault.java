package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import java.util.SplittableRandom;

/**
 * One injected fault.
 *
 * @param number the fault's number within the scenario; {@code -Dsim.faults} selects faults by these numbers
 * @param atNanos the time at which the fault starts
 * @param node the affected node, if the fault affects a single node
 * @param hitsLeader whether the fault targets the leader of a random Raft group instead of the given node; if that
 *     group has no leader, the given node is the target
 * @param other the second node, for faults that involve two nodes
 * @param lastsNanos the duration of the fault
 * @param seed the seed for the fault's remaining random choices
 */
record Fault(int number, Kind kind, long atNanos, int node, boolean hitsLeader, int other, long lastsNanos, long seed) {

    enum Kind {
        /** The process is killed and restarted. The page cache survives. */
        KILL,
        /** The machine loses power. */
        POWER_CUT,
        /** All machines lose power. */
        POWER_CUT_OF_ALL,
        /** The process or the machine crashes in the middle of a file operation. */
        CRASH_WHILE_WRITING,
        /** The process is paused, as by a long garbage collection or by SIGSTOP. */
        PAUSE,
        CUT_OFF,
        CUT_LEADER_OFF,
        CUT_ONE_WAY,
        HALVES,
        LOSSY,
        SLOW_NETWORK,
        SLOW_DISK,
        CLOCK_JUMP,
        TRANSFER,
        HAND_OVER,
        CAMPAIGN,
        /** The failure detector reports a healthy node as unreachable. */
        FALSE_SUSPICION,
        /** A write or a sync fails. */
        WRITE_ERROR,
        READ_ERROR,
        FULL_DISK,
        /** A bit flips in data that was written earlier. */
        BIT_FLIP,
        /** Applying an entry fails, for example because the heap is full. */
        APPLY_FAILS,
        /** The node loses its disk and restarts with an empty disk. */
        WIPE,
        /** The operator moves a replica of a random group to another node. */
        MOVE;

        /** Returns whether the fault occurs only in scenarios without splits and merges. */
        boolean needsFixedShards() {
            return this == BIT_FLIP || this == WIPE || this == MOVE;
        }

        /**
         * Returns whether the fault is a storage failure. To services such as locks and transactions, a storage failure
         * looks like any other crash.
         */
        boolean isStorageError() {
            return this == WRITE_ERROR
                    || this == READ_ERROR
                    || this == FULL_DISK
                    || this == BIT_FLIP
                    || this == APPLY_FAILS;
        }
    }

    static Fault draw(int number, Kind kind, long atNanos, int nodes, long scaleNanos, SplittableRandom random) {
        int node = random.nextInt(nodes);
        int other = random.nextInt(nodes);
        long lasts = MILLI
                + switch (random.nextInt(4)) {
                    case 0 -> random.nextLong(scaleNanos / 4);
                    case 1, 2 -> random.nextLong(2 * scaleNanos);
                    default -> random.nextLong(6 * scaleNanos);
                };
        return new Fault(number, kind, atNanos, node, random.nextBoolean(), other, lasts, random.nextLong());
    }

    @Override
    public String toString() {
        return String.format(
                "#%d %,d ms %s n%d%s (n%d) for %,d ms",
                number, atNanos / MILLI, kind, node + 1, hitsLeader ? " or leader" : "", other + 1, lastsNanos / MILLI);
    }
}
