package io.elastickv.jcache.internal.hibernate;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.shared.FullNode;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Records until when database transactions may change some data. Only a transaction that begins after that time may
 * cache the data. Each writer has its own time, so that no writer can end the protection of another. Immutable.
 *
 * @param times the time of each writer's ID, in milliseconds since the epoch
 */
record Guard(Map<Long, Long> times) {
    static final Guard NONE = new Guard(Map.of());

    /** Stands for a guard that could not be read, and permits nothing. */
    static final Guard UNKNOWN = new Guard(Map.of(0L, Long.MAX_VALUE / 2));

    /** The resolution of Hibernate's timestamps. */
    static final long TICKS_PER_MILLI = 4096;

    /** The guard of a row expires this long after its latest time, so older data can no longer be checked. */
    static final long RETENTION_MILLIS = 60_000;

    /** Stands for all finished writers of this JVM. The upper half of an ID identifies the JVM, and thus the clock. */
    static final long THIS_JVM = (long) new SecureRandom().nextInt() << Integer.SIZE;

    private static final long CLOCK_TOLERANCE_MILLIS = 500;
    private static final byte FORMAT = 1;
    private static final AtomicLong IDS = new AtomicLong();

    /** Returns an ID for a writer or an entry. */
    static long newId() {
        return THIS_JVM + 1 + IDS.getAndIncrement() % 0xFFFF_FFFFL;
    }

    /** Returns the map of all guards, which is never evicted. */
    static DistributedMap<String, Bytes> mapOf(ElastickvNode node) {
        return node.map("jcache.guards", Codecs.utf8(), Codecs.bytes());
    }

    static Guard read(Transaction transaction, Bytes storeKey) {
        return transaction.get(storeKey).map(Guard::decode).orElse(NONE);
    }

    static Guard decode(Bytes stored) {
        Map<Long, Long> times = new HashMap<>();
        ByteBuffer bytes = ByteBuffer.wrap(stored.toByteArray()).position(1);
        while (bytes.hasRemaining()) {
            times.put(bytes.getLong(), bytes.getLong());
        }
        return new Guard(times);
    }

    /** Returns this guard with a writer that may change the data until the given time. */
    Guard locked(long writer, long untilMillis) {
        Map<Long, Long> changed = new HashMap<>(times);
        changed.put(writer, untilMillis);
        return new Guard(changed);
    }

    /** Returns this guard after a writer has finished. The times that the new time covers are dropped. */
    Guard released(long writer, long nowMillis) {
        Map<Long, Long> changed = new HashMap<>(times);
        changed.values().removeIf(time -> time + CLOCK_TOLERANCE_MILLIS < nowMillis);
        changed.remove(writer);
        changed.put(THIS_JVM, Math.max(nowMillis, times.getOrDefault(THIS_JVM, 0L)));
        return new Guard(changed);
    }

    /** Returns whether the transaction that loaded an entry began after all writers had finished. */
    boolean permits(RegionEntry entry) {
        for (Map.Entry<Long, Long> writer : times.entrySet()) {
            boolean sameClock = writer.getKey() >> Integer.SIZE == entry.id() >> Integer.SIZE;
            if (writer.getValue() + (sameClock ? 0 : CLOCK_TOLERANCE_MILLIS) >= entry.startMillis()) {
                return false;
            }
        }
        return true;
    }

    /** Returns the time by which all writers have finished on every instance's clock. The guard must have a writer. */
    long latestMillis() {
        return Collections.max(times.values()) + CLOCK_TOLERANCE_MILLIS;
    }

    void write(Transaction transaction, Bytes storeKey, boolean expires) {
        ByteBuffer bytes =
                ByteBuffer.allocate(1 + times.size() * 2 * Long.BYTES).put(FORMAT);
        times.forEach((writer, time) -> bytes.putLong(writer).putLong(time));
        long lifeMillis = Math.max(0, latestMillis() - System.currentTimeMillis()) + RETENTION_MILLIS;
        FullNode.allowReserve(transaction);
        transaction.put(
                storeKey,
                Bytes.copyOf(bytes.array()),
                expires ? Expiry.after(Duration.ofMillis(lifeMillis)) : Expiry.never());
    }
}
