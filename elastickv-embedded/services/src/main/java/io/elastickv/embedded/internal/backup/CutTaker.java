package io.elastickv.embedded.internal.backup;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.backup.BackupProtocol.Standing;
import io.elastickv.embedded.internal.backup.LeaderCalls.Outcome;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a cut, which is a consistent snapshot across all shards. Not thread-safe.
 *
 * <p>A snapshot across all shards is taken in three steps:
 *
 * <ul>
 *   <li>This class asks every shard's leader to freeze, which means to pause its writes.
 *   <li>Each leader applies every write that it has acknowledged, takes a snapshot of the resulting state, and
 *       acknowledges no further write.
 *   <li>After the last leader has reported that it is frozen, this class tells all leaders to resume writes.
 * </ul>
 *
 * <p>No shard resumes writes until all shards have paused, so there is an instant at which all shards are paused.
 * Together, the shards' snapshots show the cluster at that instant. For example, suppose that write A was acknowledged
 * before write B started. If the snapshots contain B, they also contain A.
 *
 * <p>When a shard's leader is told to resume writes, the leader checks for two events that would make the snapshot
 * inconsistent:
 *
 * <ul>
 *   <li>The pause has timed out, so the leader has already resumed writes.
 *   <li>The shard may have elected a new leader without the old leader noticing. To rule this out, the leader that
 *       paused the writes confirms its leadership with a ReadIndex round, as for a linearizable read. The round starts
 *       after all shards have paused their writes.
 * </ul>
 *
 * <p>A concurrent split or merge cannot make the snapshot inconsistent. Each shard reports the slots that it owns while
 * its writes are paused. The snapshot is accepted only if every slot is owned by exactly one shard.
 *
 * <p>Before any shard pauses its writes, every shard's leader must show that it can reach a majority. A single shard
 * without a majority makes the whole snapshot fail. Without this check, each failing attempt would needlessly pause the
 * writes of the healthy shards.
 *
 * <p>Concurrent exports take their snapshots one after another. A {@link CutQueue} determines the order.
 */
final class CutTaker {

    private static final Logger LOG = LoggerFactory.getLogger(CutTaker.class);
    private static final int ATTEMPTS = 5;
    private static final long FIRST_FREEZE_MILLIS = 250;
    private static final long MAX_FREEZE_MILLIS = 1_000;
    private static final long CALL_NANOS = 2_000_000_000L;

    /**
     * One shard's part of a cut, which is a consistent snapshot across all shards.
     *
     * @param node the node that holds the shard's snapshot
     */
    record Part(int shard, String node, Standing standing) {}

    /**
     * A consistent snapshot across all shards.
     *
     * @param export the ID by which the leaders know the export
     */
    record Cut(long export, List<Part> parts) {}

    private record Replica(int shard, String node) {}

    private final LeaderCalls calls;
    private final Supplier<List<ShardRoute>> present;
    private final Bytes prefix;
    private final long startMillis;
    private String problem = "";

    /**
     * Whether the last attempt failed only because another export or a checkpoint was using a shard. The
     * {@link CutQueue} makes exports take turns, but a leader change discards the queue, and cluster version 2 has
     * none.
     */
    private boolean collided;

    /**
     * The replicas that must be released if the current attempt to take a snapshot fails. The attempt has asked each of
     * them to get ready for the snapshot. Such a replica may be holding off checkpoints and other exports, or may
     * already have paused its writes.
     */
    private final Set<Replica> prepared = new LinkedHashSet<>();

    /**
     * The time by which every shard must have a leader. This deadline is postponed while the export waits for
     * checkpoints or other exports.
     */
    private long leadersNanos;

    private long leaderWaitNanos;

    /**
     * The time at which this export loses its priority, which is after three quarters of its timeout. Shards normally
     * serve the oldest export first, but from this time on, they serve this export last.
     *
     * <p>An export that is close to its timeout may not finish anyway, so it gives way to exports that have more time
     * left. If the oldest export always went first, overload could make all exports fail. Each export would reach the
     * front of the queue only just before its timeout, too late to finish.
     */
    private long lateNanos;

    /**
     * Creates an instance that takes a consistent snapshot of the cluster's current shards.
     *
     * @param present supplies all shards that this node knows; called before each attempt
     * @param prefix the prefix of the keys to export
     * @param startMillis the wall-clock time at which the export started; shards prefer earlier exports
     */
    CutTaker(LeaderCalls calls, Supplier<List<ShardRoute>> present, Bytes prefix, long startMillis) {
        this.startMillis = Math.max(0, startMillis);
        this.prefix = prefix;
        this.calls = calls;
        this.present = present;
    }

    /**
     * Takes a consistent snapshot across all shards. All shards accept writes again when this method returns.
     *
     * @param leadersDeadlineNanos the deadline by which every shard must have a leader with a majority; time that is
     *     spent waiting for checkpoints and other exports does not count
     * @param deadlineNanos the deadline for waiting for checkpoints and other exports
     * @throws ExportFailedException if a deadline passes or all attempts fail
     */
    Cut take(long leadersDeadlineNanos, long deadlineNanos) throws ExportFailedException, InterruptedException {
        leadersNanos = leadersDeadlineNanos;
        leaderWaitNanos = leadersDeadlineNanos - calls.nanoTime();
        lateNanos = deadlineNanos - (deadlineNanos - calls.nanoTime()) / 4;
        long freezeMillis = FIRST_FREEZE_MILLIS;
        for (int failures = 0; failures < ATTEMPTS; ) {
            collided = false;
            Cut cut = attemptInTurn(freezeMillis, deadlineNanos);
            if (cut != null) {
                return cut;
            }
            LOG.info("could not pause the writes of all shards at the same time: {}", problem);
            if (!collided) {
                failures++;
                freezeMillis = Math.min(2 * freezeMillis, MAX_FREEZE_MILLIS);
            } else if (calls.nanoTime() - deadlineNanos >= 0) {
                throw new ExportFailedException("other exports were in progress until the timeout: " + problem);
            }
            // The random pause lets writes proceed and keeps two concurrent exports from colliding repeatedly.
            calls.pause.millis(calls.random().nextLong(freezeMillis / 2, freezeMillis));
        }
        throw new ExportFailedException("could not pause the writes of all shards at the same time in " + ATTEMPTS
                + " attempts; the last attempt failed: " + problem);
    }

    /** Waits until the shards are ready and the export has its turn, and then tries once to take the cut. */
    private @Nullable Cut attemptInTurn(long freezeMillis, long deadlineNanos)
            throws ExportFailedException, InterruptedException {
        long export = calls.random().nextLong();
        try {
            return attemptInTurn(export, freezeMillis, deadlineNanos);
        } finally {
            // Release the shards that this attempt has reserved. A shard that stays reserved would keep other exports
            // and checkpoints waiting.
            endPrepared(export);
        }
    }

    /**
     * Ends the export on the replicas in {@link #prepared}. Each of these replicas resumes writes and frees the
     * copy-on-write view that it opened for the export.
     */
    private void endPrepared(long export) {
        prepared.forEach(replica -> calls.end(replica.node, export, replica.shard));
        prepared.clear();
    }

    private @Nullable Cut attemptInTurn(long export, long freezeMillis, long deadlineNanos)
            throws ExportFailedException, InterruptedException {
        // This export needs two IDs: one for the export itself, and one for its turn in the queue of exports. The
        // request that ends an export is also used to end a turn. With a single ID, ending the turn would end the
        // export too.
        long turn = ~export;
        while (true) {
            Map<ShardRoute, String> leaders = awaitLeaders(export, deadlineNanos);
            Map.Entry<ShardRoute, String> queue = Collections.min(
                    leaders.entrySet(), Comparator.comparingInt(leader -> firstSlotOf(leader.getKey())));
            int shard = queue.getKey().id();
            boolean keepPlace = false;
            try {
                Request request = new Request(turn, shard, BackupProtocol.AWAIT_TURN, prefix);
                Outcome<Standing> outcome = calls.await(prepare(queue.getValue(), request, deadlineNanos));
                if (outcome.value() != null) {
                    Cut cut = attempt(export, leaders, freezeMillis);
                    if (cut != null) {
                        cut.parts().forEach(part -> prepared.remove(new Replica(part.shard, part.node)));
                    }
                    // If the attempt failed, some shards may still have their writes paused. Resume those writes before
                    // the next export gets its turn.
                    endPrepared(export);
                    return cut;
                }
                if (calls.nanoTime() - deadlineNanos < 0) {
                    calls.pause.millis(Backoff.QUICK.firstMillis());
                }
                if (deadlineNanos - calls.nanoTime() < Backoff.QUICK.firstNanos()) {
                    throw new ExportFailedException("the timeout expired while earlier snapshots and backups were"
                            + " being taken; use a longer timeout, or take fewer snapshots at the same time");
                }
                keepPlace = true;
            } finally {
                if (!keepPlace) {
                    calls.end(queue.getValue(), turn, shard);
                }
            }
        }
    }

    private static int firstSlotOf(ShardRoute shard) {
        return shard.slots().isEmpty() ? KeySlot.COUNT : shard.slots().get(0).first();
    }

    /** Polls the shards until each has a leader with a majority and is ready for the export. Returns the leaders. */
    private Map<ShardRoute, String> awaitLeaders(long export, long deadlineNanos)
            throws ExportFailedException, InterruptedException {
        boolean wasOnlyBusy = false;
        while (true) {
            Map<ShardRoute, CompletableFuture<Outcome<Standing>>> asked = new LinkedHashMap<>();
            Map<ShardRoute, String> leaders = new LinkedHashMap<>();
            List<String> missing = new ArrayList<>();
            boolean onlyBusy = true;
            long rank = calls.nanoTime() - lateNanos < 0 ? startMillis : Long.MAX_VALUE;
            for (ShardRoute shard : present.get()) {
                String leader = shard.leader();
                if (leader == null) {
                    missing.add("shard " + shard.id() + " has no known leader");
                    onlyBusy = false;
                } else {
                    leaders.put(shard, leader);
                    prepared.add(new Replica(shard.id(), leader));
                    asked.put(shard, prepare(leader, new Request(export, shard.id(), rank, prefix), deadlineNanos));
                }
            }
            for (Map.Entry<ShardRoute, CompletableFuture<Outcome<Standing>>> one : asked.entrySet()) {
                Outcome<Standing> outcome = calls.await(one.getValue());
                if (outcome.value() == null) {
                    missing.add("shard " + one.getKey().id() + ": " + outcome.problem());
                    learn(one.getKey(), outcome);
                    BackupProtocol.Refusal refusal = outcome.refusal();
                    onlyBusy &= refusal != null && Objects.equals(refusal.leader(), leaders.get(one.getKey()));
                }
            }
            if (onlyBusy) {
                long nowNanos = calls.nanoTime();
                leadersNanos = nowNanos + Math.min(leaderWaitNanos, deadlineNanos - nowNanos);
            }
            if (missing.isEmpty()) {
                return leaders;
            }
            if (wasOnlyBusy && calls.nanoTime() - deadlineNanos >= 0) {
                // The last requests may have failed merely because the deadline cut them short. Report the problem from
                // the previous iteration of this loop, which is the real cause.
                throw new ExportFailedException(problem);
            }
            wasOnlyBusy = onlyBusy;
            problem = String.join("; ", missing);
            if (calls.nanoTime() - (onlyBusy ? deadlineNanos : leadersNanos) >= 0) {
                throw new ExportFailedException(
                        (onlyBusy ? "" : "not every shard has a leader with a majority: ") + problem);
            }
            calls.pause.millis(Backoff.QUICK.firstMillis());
        }
    }

    private static void learn(ShardRoute shard, Outcome<?> outcome) {
        BackupProtocol.Refusal refusal = outcome.refusal();
        if (refusal != null && refusal.leader() != null) {
            shard.learn(refusal.term(), refusal.leader());
        }
    }

    private CompletableFuture<Outcome<Standing>> prepare(String leader, Request request, long deadlineNanos) {
        long timeoutNanos = Math.max(1, Math.min(CALL_NANOS, deadlineNanos - calls.nanoTime()));
        return calls.ask(leader, RpcMethods.BACKUP_PREPARE, request, timeoutNanos, BackupProtocol::standing);
    }

    private @Nullable Cut attempt(long export, Map<ShardRoute, String> leaders, long freezeMillis)
            throws InterruptedException {
        Map<ShardRoute, Standing> frozen =
                askAll(leaders, RpcMethods.BACKUP_FREEZE, export, freezeMillis, freezeMillis * 1_000_000);
        if (frozen == null || !coversEverySlotOnce(frozen)) {
            return null;
        }
        // The writes of all shards are paused now, so the shards' snapshots together show the cluster at this instant.
        if (askAll(leaders, RpcMethods.BACKUP_RELEASE, export, 0, CALL_NANOS) == null) {
            return null;
        }
        List<Part> parts = new ArrayList<>();
        frozen.forEach((shard, where) -> parts.add(new Part(shard.id(), leaders.getOrDefault(shard, ""), where)));
        return new Cut(export, parts);
    }

    /**
     * Returns whether each slot is owned by exactly one of the shards that have paused their writes. The result stays
     * valid during the pause, because a paused shard's slots cannot change.
     *
     * <p>The check is needed because this node's list of shards may be outdated. A listed shard may have split, gained
     * slots or lost slots in the meantime.
     */
    private boolean coversEverySlotOnce(Map<ShardRoute, Standing> frozen) {
        int[] owners = new int[KeySlot.COUNT];
        frozen.forEach((shard, where) -> {
            for (SlotRange range : where.slots()) {
                for (int slot = range.first(); slot <= range.last(); slot++) {
                    owners[slot]++;
                }
            }
        });
        for (int slot = 0; slot < KeySlot.COUNT; slot++) {
            if (owners[slot] != 1) {
                problem = "slot " + slot + " is owned by " + (owners[slot] == 0 ? "none" : "more than one")
                        + " of the shards that paused their writes for the backup, because a split or merge is in"
                        + " progress";
                return false;
            }
        }
        return true;
    }

    /** Sends a request to all leaders in parallel. Returns null if any leader does not grant the request. */
    private @Nullable Map<ShardRoute, Standing> askAll(
            Map<ShardRoute, String> leaders, int method, long export, long argument, long timeoutNanos)
            throws InterruptedException {
        Map<ShardRoute, CompletableFuture<Outcome<Standing>>> asked = new LinkedHashMap<>();
        leaders.forEach((shard, leader) -> {
            Request request = new Request(export, shard.id(), argument, prefix);
            asked.put(shard, calls.ask(leader, method, request, timeoutNanos, BackupProtocol::standing));
        });
        Map<ShardRoute, Standing> granted = new LinkedHashMap<>();
        for (Map.Entry<ShardRoute, CompletableFuture<Outcome<Standing>>> one : asked.entrySet()) {
            Outcome<Standing> outcome = calls.await(one.getValue());
            Standing value = outcome.value();
            if (value == null) {
                problem = "shard " + one.getKey().id() + ": " + outcome.problem();
                collided = outcome.refusal() != null && outcome.refusal().isCollision();
                learn(one.getKey(), outcome);
                return null;
            }
            granted.put(one.getKey(), value);
        }
        return granted;
    }
}
