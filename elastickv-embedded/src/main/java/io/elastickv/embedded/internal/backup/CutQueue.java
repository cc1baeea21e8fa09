package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.raft.EventLoop;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets the exports of a cluster take their cuts one after another, in the order of their arrival. A cut pauses the
 * writes of all shards, and a shard can be paused for only one export at a time. Every export therefore first asks the
 * leader of the shard that owns slot 0 for its turn, and that leader keeps this queue.
 *
 * <p>The queue only prevents collisions. A cut is consistent without it, so the queue may be lost in a leader change.
 * The queue is used only on the shard's event loop.
 */
final class CutQueue {
    /**
     * The longest time for which a request waits. The request is then refused, and the export asks again without losing
     * its place. The time is shorter than the timeout of the request.
     */
    static final long WAIT_NANOS = 1_000_000_000L;

    /**
     * The time after which a silent export loses its turn or its place, because its node may have died. A turn consists
     * of pausing the writes, which takes at most one second, and resuming them, which takes at most two seconds.
     */
    static final long SILENCE_NANOS = 3_000_000_000L;

    /** The longest time that is left to the writers between two turns. */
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
            // The writers get as much time as the cut has taken, so that a sequence of cuts cannot starve them.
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
                // The export may be waiting for a checkpoint to finish. Later exports overtake it in the meantime.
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
