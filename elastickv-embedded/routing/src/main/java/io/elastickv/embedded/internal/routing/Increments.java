package io.elastickv.embedded.internal.routing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.common.Batcher;
import io.elastickv.embedded.internal.routing.ShardOperation.Write;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets the increments of a key wait while an earlier increment is in flight, and then sends them as an
 * {@link IncrementSum}. The increments have already passed admission control, which bounds their memory. Must be used
 * on the event loop of the shard's client.
 */
final class Increments {
    /** With fewer operations in flight at the shard, waiting would cost more time than combining saves. */
    static final int FEW_OPERATIONS = 4;

    private static final long MAX_WAIT_NANOS = 50_000_000L;

    /** How long a slot's increments are sent separately after the shard has refused a sum. */
    private static final long REFUSAL_NANOS = 10_000_000_000L;

    private final ShardClient client;
    private final Admission admission;
    private final Map<ByteKey, OfKey> active = new HashMap<>();
    private final BitSet refusedSlots = new BitSet();

    Increments(ShardClient client, Admission admission) {
        this.client = client;
        this.admission = admission;
    }

    /** Returns the longest time that combining may take from an increment's timeout. */
    static long spareNanos(Write increment) {
        return Math.min(MAX_WAIT_NANOS, (increment.deadlineNanos - increment.startNanos) / 10);
    }

    /**
     * Takes over a write and returns true if the write is an increment that is worth combining. Otherwise, sends the
     * waiting increments that the write would overtake.
     */
    boolean accept(Write write, int operationsAtShard) {
        boolean busy = operationsAtShard >= FEW_OPERATIONS;
        boolean mayCombine = write.mayCombine;
        write.mayCombine = false; // A write that arrives again, or at another shard, may already have been sent.
        if (!busy && active.isEmpty()) {
            return false;
        }
        byte[] key = mayCombine ? IncrementSum.keyOf(write.command) : null;
        if (key != null && !refusedSlots.get(write.slot) && !isWatched(key)) {
            OfKey others = active.computeIfAbsent(new ByteKey(key), absent -> busy ? new OfKey(absent) : null);
            if (others != null) {
                others.join(write);
            }
            return others != null;
        }
        if (!active.isEmpty()) {
            flushBefore(write.command);
        }
        return false;
    }

    /** Returns whether the local replica knows of a watch, in which case the shard would refuse a sum. */
    private boolean isWatched(byte[] key) {
        ShardEndpoint local = client.local();
        return local != null && local.stateMachine().system().feeds.mayBeWatched(key);
    }

    private void flushBefore(Command command) {
        Footprint used = Footprint.of(command);
        if (used.wholeShard() || !used.ranges().isEmpty()) {
            flush();
        }
        for (ByteKey key : used.keys().keySet()) {
            OfKey waiting = active.get(key);
            if (waiting != null) {
                waiting.flush();
            }
        }
    }

    /** Sends all waiting increments now. */
    void flush() {
        List.copyOf(active.values()).forEach(OfKey::flush);
    }

    private void rememberRefusal(int slot) {
        if (refusedSlots.isEmpty()) {
            after(REFUSAL_NANOS, refusedSlots::clear);
        }
        refusedSlots.set(slot);
    }

    private Runnable after(long nanos, Runnable task) {
        AtomicReference<Runnable> due = new AtomicReference<>(task);
        client.loop().tickAt(now -> due.getAndSet(() -> {}).run(), client.loop().nowNanos() + nanos);
        return () -> due.set(() -> {});
    }

    /** The increments of one key. An instance exists only while increments are in flight or expected. */
    private final class OfKey extends Batcher<Write, List<Write>> {
        private final ByteKey key;
        private @Nullable Flight ahead;

        /** Cancels the timer that sends the waiting increments at {@link #dueNanos}. */
        private @Nullable Runnable cancelTimer;

        private long dueNanos;

        OfKey(ByteKey key) {
            // This class starts overdue batches itself, because the delay depends on each caller's timeout.
            super(1, Overtaking.NEVER, 0, Increments.this::after, null);
            this.key = key;
        }

        void join(Write increment) {
            long spareNanos = Math.min(
                    spareNanos(increment),
                    (increment.deadlineNanos - client.loop().nowNanos()) / 2);
            long latestNanos = client.loop().nowNanos() + spareNanos;
            if (ahead != null && (cancelTimer == null || latestNanos - dueNanos < 0)) {
                stopTimer();
                dueNanos = latestNanos;
                cancelTimer = after(spareNanos, this::flush);
            }
            Runnable start;
            synchronized (this) {
                start = add(increment);
            }
            start.run();
        }

        private void stopTimer() {
            if (cancelTimer != null) {
                cancelTimer.run();
                cancelTimer = null;
            }
        }

        void flush() {
            if (ahead != null) {
                ahead.startNext();
            }
        }

        @Override
        @GuardedBy("this")
        protected @Nullable List<Write> takeBatch() {
            stopTimer();
            if (pending.isEmpty()) {
                active.remove(key);
                return null;
            }
            List<Write> batch = List.copyOf(pending);
            pending.clear();
            return batch;
        }

        @Override
        protected void send(List<Write> batch, Flight flight) {
            ahead = flight;
            long sentNanos = client.loop().nowNanos();
            for (int from = 0; from < batch.size(); ) {
                List<Write> parts = IncrementSum.compatiblePrefix(batch.subList(from, batch.size()));
                from += parts.size();
                Runnable onEnd = from < batch.size() ? () -> {} : () -> end(flight, batch.size(), sentNanos);
                client.begin(new IncrementSum(client, admission, parts, onEnd, () -> sendSingly(parts)).toWrite());
            }
        }

        private void end(Flight flight, int callers, long sentNanos) {
            flight.gather(callers > 1 ? callers : 0);
            flight.end(Math.min(MAX_WAIT_NANOS, (client.loop().nowNanos() - sentNanos) / 2));
        }

        private void sendSingly(List<Write> refused) {
            rememberRefusal(refused.get(0).slot);
            List<Write> waiting;
            synchronized (this) {
                waiting = List.copyOf(pending);
                pending.clear();
            }
            refused.forEach(client::begin);
            waiting.forEach(client::begin);
            flush();
        }
    }
}
