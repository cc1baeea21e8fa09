package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The node leases that this node holds or wants (ADR 0088). The caller sends the renewals. Thread-safe. */
public final class HeldLeases {
    /** The time between two renewals. */
    public static final long RENEWAL_NANOS = GivenLeases.LEASE_NANOS / 5;

    /** The holder uses less than the whole lease, because the grantor's clock may run faster. */
    private static final long USABLE_NANOS = GivenLeases.LEASE_NANOS * 9 / 10;

    /** How long a lease is renewed after its last use. A quiescent group reports its reads only every few seconds. */
    private static final long WANTED_NANOS = 12_000_000_000L;

    /** A request to renew a lease, with the readings of both clocks before the request was sent. */
    public record Renewal(String node, long sentNanos, long sentMillis) {}

    private record Answer(Renewal renewal, long grantorMillis) {}

    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    private final Map<String, Grantor> grantors = new TreeMap<>();
    private volatile boolean stopped;

    /** Creates the holder. The wall clock must not be filtered, because its jumps reveal a stopped monotonic clock. */
    public HeldLeases(LongSupplier nanos, LongSupplier wallMillis) {
        this.nanos = nanos;
        this.wallMillis = wallMillis;
    }

    /** See {@link NodeLeases#heldFrom}. */
    public synchronized NodeLeases.@Nullable Held from(String node) {
        Grantor grantor = grantors.computeIfAbsent(node, _ -> new Grantor());
        grantor.usedNanos = nanos.getAsLong();
        return grantor.lease != null && grantor.lease.isValid() ? grantor.lease : null;
    }

    /** Returns one request for each lease that is still wanted. */
    public synchronized List<Renewal> renewals() {
        long nowNanos = nanos.getAsLong();
        long nowMillis = wallMillis.getAsLong();
        grantors.values().removeIf(grantor -> stopped || nowNanos - grantor.usedNanos > WANTED_NANOS);
        return grantors.keySet().stream()
                .map(node -> new Renewal(node, nowNanos, nowMillis))
                .toList();
    }

    /** Records the answer to a renewal, which has the result of {@link GivenLeases#renew} and the grantor's time. */
    public synchronized void renewed(Renewal renewal, long epoch, long grantorMillis) {
        Grantor grantor = grantors.get(renewal.node);
        if (grantor == null) {
            return;
        }
        Lease lease = grantor.lease;
        if (lease != null && renewal.sentNanos - lease.answer.renewal.sentNanos < 0) {
            return;
        }
        Answer answer = new Answer(renewal, grantorMillis);
        if (lease != null && lease.epoch == epoch) {
            lease.answer = answer;
        } else {
            grantor.lease = epoch == GivenLeases.NO_EPOCH ? null : new Lease(grantor, epoch, answer);
        }
    }

    /** Ends all leases for good, and returns their epochs by node, so that the grantors need not wait. */
    public synchronized Map<String, Long> stop() {
        stopped = true;
        Map<String, Long> epochs = new TreeMap<>();
        grantors.forEach((node, grantor) -> {
            if (grantor.lease != null) {
                epochs.put(node, grantor.lease.epoch);
            }
        });
        return epochs;
    }

    private static final class Grantor {
        volatile long usedNanos;

        @Nullable
        Lease lease;
    }

    private final class Lease implements NodeLeases.Held {
        final Grantor grantor;
        final long epoch;
        volatile Answer answer;

        Lease(Grantor grantor, long epoch, Answer answer) {
            this.grantor = grantor;
            this.epoch = epoch;
            this.answer = answer;
        }

        @Override
        public long epoch() {
            return epoch;
        }

        @Override
        public boolean isValid() {
            Renewal last = answer.renewal;
            return isUsable(nanos.getAsLong() - last.sentNanos)
                    && isUsable(TimeUnit.MILLISECONDS.toNanos(wallMillis.getAsLong() - last.sentMillis))
                    && !stopped;
        }

        private static boolean isUsable(long ageNanos) {
            return ageNanos >= 0 && ageNanos < USABLE_NANOS;
        }

        @Override
        public long grantorMillis(long nowNanos) {
            Answer last = answer;
            // Both the grantor's reading and the division are rounded down.
            return last.grantorMillis + (nowNanos - last.renewal.sentNanos) / 1_000_000 + 1;
        }

        @Override
        public void keep() {
            grantor.usedNanos = nanos.getAsLong();
        }
    }
}
