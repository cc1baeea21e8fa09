package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.raft.EventLoop;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes concurrent exports take their cuts one after another, in the order of arrival. A cut is a consistent snapshot
 * across all shards. Taking a cut pauses the writes of every shard, and a shard can be paused for only one export at a
 * time.
 *
 * <p>The leader of the shard that owns slot 0 keeps this queue. Before an export pauses any shard, the export asks that
 * leader for its turn.
 *
 * <p>The queue only keeps concurrent exports from getting in each other's way. The snapshots of the exports are
 * consistent even without the queue, so losing the queue in a leader change is harmless. The queue is used only on the
 * shard's event loop.
 */
final class CutQueue {
    /**
     * The maximum time that a backup export's request waits in the queue. After this time, the queue refuses the
     * request, before the request can time out. The export keeps its place in the queue, and sends a new request.
     */
    static final long WAIT_NANOS = 1_000_000_000L;

    /**
     * The time after which the queue assumes that an export's node has died. The timeout applies in two cases:
     *
     * <ul>
     *   <li>An export has its turn, but does not finish in time. The next export may then start.
     *   <li>A waiting export was told to ask again, but does not do so in time. The export then loses its place in the
     *       queue.
     * </ul>
     *
     * <p>A healthy export finishes its turn in the queue within this timeout of three seconds. The export needs at most
     * one second to pause the shards' writes, and at most two seconds to resume the writes.
     */
    static final long SILENCE_NANOS = 3_000_000_000L;

    /** The longest gap between the turns of two exports. During the gap, no export pauses the application's writes. */
    private static final long MAX_GAP_NANOS = 1_000_000_000L;

    private static final byte[] GRANTED = BackupProtocol.encode(BackupProtocol.Standing.of(0));

    /** Runs a task at a later time; see {@link EventLoop#tickAt}. */
    @FunctionalInterface
    interface Timer {
        void tickAt(EventLoop.Ticker task, long nanos);
    }

    /**
     * The place of an export in the queue.
     *
     * @param reply the reply to the waiting request, or null between two requests
     */
    private record Place(long askedNanos, ShardExport.@Nullable Reply reply) {}

    private final Timer timer;
    private final Map<Long, Place> places = new LinkedHashMap<>();
    private @Nullable Long current;
    private long turnStartNanos;
    private long nextTurnNanos;

    CutQueue(Timer timer, long nowNanos) {
        this.timer = timer;
        this.nextTurnNanos = nowNanos;
    }

    /** Grants the request as soon as the export has its turn, or refuses the request after {@link #WAIT_NANOS}. */
    void await(long export, ShardExport.Reply reply, long nowNanos) {
        if (current != null && current == export) {
            reply.granted(GRANTED); // The export did not receive the first response.
            return;
        }
        Place before = places.put(export, new Place(nowNanos, reply));
        if (before != null && before.reply != null) {
            before.reply.refused("the export has sent a newer request");
        }
        timer.tickAt(this::advance, nowNanos + WAIT_NANOS);
        advance(nowNanos);
    }

    /** Ends the turn of an export, or removes the export from the queue. */
    void leave(long export, long nowNanos) {
        Place place = places.remove(export);
        if (place != null && place.reply != null) {
            place.reply.refused("the export was ended by the node that started it");
        }
        if (current != null && current == export) {
            current = null;
            // Delay the next export's turn by as long as this turn has paused the writes. Otherwise a series of exports
            // could starve the application's writes.
            nextTurnNanos = nowNanos + Math.min(nowNanos - turnStartNanos, MAX_GAP_NANOS);
            timer.tickAt(this::advance, nextTurnNanos);
        }
    }

    /** Starts the next turn if it is due, and answers the requests that have waited too long. */
    private void advance(long nowNanos) {
        if (current != null && nowNanos - turnStartNanos >= SILENCE_NANOS) {
            current = null;
        }
        for (var all = places.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Long, Place> entry = all.next();
            ShardExport.Reply reply = entry.getValue().reply;
            long askedNanos = entry.getValue().askedNanos;
            if (reply == null) {
                // This export has a place in the queue, but is not asking for its turn right now. For example, the
                // export may be waiting for a checkpoint to finish. Skip the export, so that the exports behind it can
                // take their turns.
                if (nowNanos - askedNanos >= WAIT_NANOS + SILENCE_NANOS) {
                    all.remove();
                }
            } else if (current == null && nowNanos - nextTurnNanos >= 0) {
                current = entry.getKey();
                turnStartNanos = nowNanos;
                all.remove();
                reply.granted(GRANTED);
            } else if (nowNanos - askedNanos >= WAIT_NANOS) {
                entry.setValue(new Place(askedNanos, null));
                reply.refused("earlier snapshots and backups are still waiting for their turn or being taken");
            }
        }
    }
}
