package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.TransactionPhase;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Rate-limits the writes to hot keys, so that a shard's leader has time left for other keys. A hot key is a single key
 * that causes nearly all of the shard's load. Such a key is called <em>relieved</em> while the limit applies.
 *
 * <p>Each rate-limited key has a token bucket. Together, the buckets allow a fixed share of the writes that the leader
 * is estimated to be able to handle. If a key's bucket is empty, a write is rejected as overloaded, and the router
 * retries the write until the write's deadline. This class must be used on the event loop of the shard's Raft group.
 */
final class KeyRelief {

    /**
     * The fraction of the leader's write capacity that all rate-limited hot keys of a shard may use together. The
     * remainder is left for the other keys.
     */
    static final double SHARE = 0.5;
    /**
     * The approximate time that a leader spends on one write, excluding the time to apply the write. The value was
     * measured, and covers receiving, logging, replicating and answering the request.
     */
    private static final double NANOS_PER_WRITE = 10_000;
    /**
     * The measured time to apply a write leaves out the related work in the log. Multiplying the measured time by this
     * factor accounts for that work. The placement planner uses the same factor.
     */
    private static final double APPLY_FACTOR = 2;
    /** The apply time per write that is assumed when there are too few writes for a measurement. */
    private static final double DEFAULT_APPLY_NANOS = 3_000;

    private static final double MIN_WRITES_PER_SECOND = 10;
    /**
     * The maximum factor by which the estimated cost of a write may grow from one second to the next.
     *
     * <p>Without this cap on the estimated cost of a write, a hot key's rate limit could keep falling. The cost is the
     * measured time divided by the number of writes, and that time includes unrelated work on the machine. Fewer writes
     * therefore make each write look more expensive. A higher cost lowers the rate limit, which leads to even fewer
     * writes.
     */
    private static final double MAX_COST_GROWTH = 1.1;
    /** The capacity of a bucket, in seconds' worth of tokens. This capacity lets short bursts pass. */
    private static final double BURST_SECONDS = 0.1;

    private static final double MIN_BURST = 10;
    private static final long RATE_UPDATE_NANOS = 1_000_000_000L;

    private static final class Bucket {
        private double tokens;
        private long filledNanos;
    }

    private final Supplier<MeterReading> meter;
    private final Map<Bytes, Bucket> buckets = new HashMap<>();
    private double tokensPerSecond;
    private double applyNanos;
    private long rateUpdatedNanos;

    /**
     * Creates a limiter that has no relieved keys yet.
     *
     * @param meter supplies the current load of the shard's local replica
     */
    KeyRelief(Supplier<MeterReading> meter) {
        this.meter = meter;
    }

    /** Replaces the set of rate-limited keys. A key that was already rate-limited keeps its token bucket. */
    void relieve(Collection<Bytes> keys, long nowNanos) {
        buckets.keySet().retainAll(keys);
        if (keys.isEmpty()) {
            applyNanos = 0;
            return;
        }
        List<Bucket> created = new ArrayList<>();
        for (Bytes key : keys) {
            buckets.computeIfAbsent(key, unseen -> {
                Bucket bucket = new Bucket();
                bucket.filledNanos = nowNanos;
                created.add(bucket);
                return bucket;
            });
        }
        updateRate(nowNanos);
        created.forEach(bucket -> bucket.tokens = burst());
    }

    /** Returns whether no key is rate-limited, in which case the caller need not inspect commands. */
    boolean isEmpty() {
        return buckets.isEmpty();
    }

    Set<Bytes> keys() {
        return Set.copyOf(buckets.keySet());
    }

    /** Returns whether the command may be proposed now. If the command uses a rate-limited key, a token is consumed. */
    boolean admits(Command command, long nowNanos) {
        if (nowNanos - rateUpdatedNanos >= RATE_UPDATE_NANOS) {
            updateRate(nowNanos);
        }
        // The commands of the services are not limited. A transaction that has prepared other slots must not be
        // delayed either, because the transaction holds locks until it commits.
        boolean limited = !(command instanceof Command.OnSlot) || command.phase() == TransactionPhase.ONE_PHASE_COMMIT;
        return !limited || takeAny(command.keyUse().keys(), nowNanos);
    }

    /**
     * Takes a token for the first rate-limited key in the list. A command with several keys pays only once, because the
     * command is a single log entry.
     */
    private boolean takeAny(List<byte[]> keys, long nowNanos) {
        for (byte[] key : keys) {
            Bucket bucket = buckets.get(Bytes.copyOf(key));
            if (bucket != null) {
                return take(bucket, nowNanos);
            }
        }
        return true;
    }

    private boolean take(Bucket bucket, long nowNanos) {
        double seconds = Math.max(0, nowNanos - bucket.filledNanos) / 1e9;
        bucket.tokens = Math.min(burst(), bucket.tokens + seconds * tokensPerSecond);
        bucket.filledNanos = nowNanos;
        if (bucket.tokens < 1) {
            return false;
        }
        bucket.tokens--;
        return true;
    }

    private double burst() {
        return Math.max(MIN_BURST, tokensPerSecond * BURST_SECONDS);
    }

    /**
     * Recomputes how many writes per second each rate-limited key is allowed. The method first estimates how many
     * writes per second one thread can process. The fraction {@link #SHARE} of that capacity is then divided equally
     * among the keys.
     */
    private void updateRate(long nowNanos) {
        rateUpdatedNanos = nowNanos;
        MeterReading reading = meter.get();
        double measured = reading.writesPerSecond() >= MIN_WRITES_PER_SECOND
                ? reading.applyNanosPerSecond() / reading.writesPerSecond()
                : DEFAULT_APPLY_NANOS;
        applyNanos = applyNanos > 0 ? Math.min(measured, applyNanos * MAX_COST_GROWTH) : measured;
        double capacity = 1e9 / (NANOS_PER_WRITE + APPLY_FACTOR * applyNanos);
        tokensPerSecond = SHARE * capacity / Math.max(1, buckets.size());
    }

    /** Returns the current token rate of each rate-limited key. Visible for testing. */
    double tokensPerSecond() {
        return tokensPerSecond;
    }
}
