package io.elastickv.embedded.internal.lock.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * The lease of a lock session in one slot, and the session's tickets in that slot.
 *
 * <p>This record also holds the local time at which this replica first saw the latest renewal. That time is not
 * replicated, and no command depends on it.
 */
final class SessionRecord implements Writable {
    /**
     * The assumed maximum error of the cluster's clock. After a restart, for example, this replica may have to estimate
     * a lease's age from the timestamp of the last renewal. This margin is subtracted from the estimated age, so that a
     * clock error does not end the lease early.
     */
    private static final long CLOCK_MARGIN_MILLIS = 60_000;

    private static final long REPEAT_NANOS = 1_000_000_000L;

    final long session;
    final int slot;
    final NavigableMap<Long, StoredTicket> tickets = new TreeMap<>();
    private final long leaseMillis;
    private long renewedVersion;
    private long renewedMillis;

    private long seenVersion;
    private long dueNanos;
    private long seenNanos;
    private boolean seenLate;

    SessionRecord(long session, int slot, long leaseMillis) {
        this.session = session;
        this.slot = slot;
        this.leaseMillis = leaseMillis;
    }

    byte[] key() {
        return ReservedKeys.system(
                ReservedKeys.SESSION,
                slot,
                ByteBuffer.allocate(Long.BYTES).putLong(session).array());
    }

    long renewedVersion() {
        return renewedVersion;
    }

    void renew(SystemEntries entries) {
        renewedVersion = entries.version();
        renewedMillis = entries.now();
        entries.put(key(), this, 0);
    }

    /** Starts to measure the lease if this replica has not seen the latest renewal before. */
    void observe(long nowNanos, long clockMillis) {
        if (seenVersion != renewedVersion) {
            seenVersion = renewedVersion;
            seenNanos = nowNanos;
            dueNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(leaseMillis);
            seenLate = clockMillis - renewedMillis > CLOCK_MARGIN_MILLIS;
        }
    }

    /**
     * Returns whether the lease has expired and the leader should now propose to end the session in this slot. To limit
     * repeated proposals, the method returns true at most once per second.
     *
     * <p>A replica normally times a lease with its own monotonic clock, starting when the replica sees the latest
     * renewal. That alone would extend leases at every restart: a restarted replica may load a renewal from an hour ago
     * and start the full lease again. If a renewal is already more than {@link #CLOCK_MARGIN_MILLIS} old when the
     * replica first sees it, the replica therefore also uses the renewal's timestamp to decide whether the lease has
     * run out.
     *
     * <p>An old renewal timestamp does not prove that the client is gone, because the wall clocks may just have jumped
     * ahead. Before ending a lease because of its timestamp, the replica therefore waits {@link #CLOCK_MARGIN_MILLIS}
     * on its monotonic clock. A live client can renew the lease during that wait, and so keep it.
     */
    boolean takeIfDue(long nowNanos, long clockMillis) {
        boolean overByClock = seenLate
                && nowNanos - seenNanos >= TimeUnit.MILLISECONDS.toNanos(CLOCK_MARGIN_MILLIS)
                && clockMillis - renewedMillis - CLOCK_MARGIN_MILLIS > leaseMillis;
        if (nowNanos - dueNanos < 0 && !overByClock) {
            return false;
        }
        dueNanos = nowNanos + REPEAT_NANOS;
        seenLate = false;
        return true;
    }

    /**
     * Copies the lease timer from {@code before}, so that the lease does not start over. {@code before} is the object
     * that represented this record before the shard's state was rebuilt.
     */
    void continueFrom(SessionRecord before) {
        seenVersion = before.seenVersion;
        dueNanos = before.dueNanos;
        seenNanos = before.seenNanos;
        seenLate = before.seenLate;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(session).putVarint(slot).putVarint(leaseMillis);
        out.putVarint(renewedVersion).putVarint(renewedMillis);
    }

    static SessionRecord read(ByteReader in) {
        SessionRecord record = new SessionRecord(in.getLong(), in.getVarint(Integer.MAX_VALUE), in.getVarint());
        record.renewedVersion = in.getVarint();
        record.renewedMillis = in.getVarint();
        return record;
    }
}
