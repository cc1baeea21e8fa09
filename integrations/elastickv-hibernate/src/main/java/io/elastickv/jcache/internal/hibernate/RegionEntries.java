package io.elastickv.jcache.internal.hibernate;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.internal.shared.SlotTags;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the entries of a region. Only loads and inserts store entries, and changes remove entries, so a
 * missing entry is always harmless. No method waits for another thread. Thread-safe.
 *
 * <p>The guard of an entry is in the entry's slot, so a put checks that guard atomically. All entries of a slot share a
 * guard, so that a batch job cannot fill the nodes with guards.
 *
 * <p>The guard of the whole region is in another slot. A put can therefore arrive after a bulk update has cleared the
 * region, and the readers must check that guard. One check per entry suffices, because every later change of the guard
 * removes the entry.
 */
final class RegionEntries implements Guarded {
    private static final Logger LOG = LoggerFactory.getLogger(RegionEntries.class);

    /** A put has arrived at most this long after the start of its database transaction. */
    private static final long ARRIVAL_MILLIS = 3 * Guard.RETENTION_MILLIS;

    /** The IDs of recent entries, of all regions, that have passed the check. A collision only repeats a check. */
    private static final AtomicLongArray CHECKED = new AtomicLongArray(1 << 15);

    /** The region's guard, and the time just before it was read. */
    private record Known(Guard guard, long readMillis) {}

    private record Row(RegionEntries whole, Bytes key) implements Guarded {
        @Override
        public void invalidate(KeyValueStore store, UnaryOperator<Guard> change) {
            Bytes entry = whole.storage.map().storeKey(key);
            Bytes guard = whole.guardOf(key);
            store.transact(List.of(guard, entry), transaction -> {
                change.apply(Guard.read(transaction, guard)).write(transaction, guard, true);
                transaction.delete(entry);
                return true;
            });
        }
    }

    final Invalidations invalidations;
    private final RegionStorage storage;
    private final DistributedMap<String, Bytes> guards;
    private final String regionGuard;
    private final Set<Bytes> putsInFlight = ConcurrentHashMap.newKeySet();
    private volatile Known known = new Known(Guard.NONE, 0);

    RegionEntries(RegionStorage storage, Invalidations invalidations) {
        this.storage = storage;
        this.invalidations = invalidations;
        guards = Guard.mapOf(storage.node());
        regionGuard = storage.map().name();
        storage.alwaysGiveWay();
        invalidations.addRegion(this);
    }

    Guarded row(Object key) {
        return new Row(this, storage.encodeKey(key));
    }

    @Override
    public void invalidate(KeyValueStore store, UnaryOperator<Guard> change) {
        Bytes guard = guards.storeKey(regionGuard);
        store.transact(List.of(guard), transaction -> {
            change.apply(Guard.read(transaction, guard)).write(transaction, guard, false);
            return true;
        });
        storage.map().clear();
    }

    /**
     * Returns a value, or null if Hibernate must read the database.
     *
     * @param onlyOlder whether to ignore the values of transactions that began after the session's transaction
     */
    @Nullable
    Object get(SessionLocks session, Object key, long mapping, boolean onlyOlder) {
        Bytes at = storage.encodeKey(key);
        RegionEntry entry = session.holds(new Row(this, at)) ? null : find(at, mapping, () -> storage.read(at));
        if (entry == null || (onlyOlder && entry.startTicks() >= session.getCachingTimestamp())) {
            return null;
        }
        try {
            return storage.decodeValue(entry.value());
        } catch (CacheException e) {
            LOG.warn(
                    "Hibernate reloads an entry of the cache {}: {}",
                    storage.map().name(),
                    e.getMessage());
            return null;
        }
    }

    boolean contains(Object key, long mapping) {
        Bytes at = storage.encodeKey(key);
        return find(at, mapping, () -> storage.peek(at)) != null;
    }

    /** Caches a value that a session has loaded or inserted, unless the value may be outdated or uncommitted. */
    boolean put(SessionLocks session, Object key, long mapping, Object value) {
        Bytes at = storage.encodeKey(key);
        if (!session.mayCache(new Row(this, at)) || !putsInFlight.add(at)) {
            return false;
        }
        try {
            return invalidations
                    .attempt(new Row(this, at), storage.map().storeKey(at), () -> {
                        var entry = new RegionEntry(
                                mapping, Guard.newId(), session.getCachingTimestamp(), storage.encodeValue(value));
                        return (known.guard.permits(entry) || readRegionGuard().permits(entry))
                                && storage.putIf(
                                        at,
                                        entry.encode(),
                                        (transaction, current) -> replaces(entry, RegionEntry.decode(current))
                                                && Guard.read(transaction, guardOf(at))
                                                        .permits(entry)
                                                && System.currentTimeMillis() - entry.startMillis()
                                                        < Guard.RETENTION_MILLIS);
                    })
                    .orElse(false);
        } finally {
            putsInFlight.remove(at);
        }
    }

    private boolean replaces(RegionEntry entry, @Nullable RegionEntry current) {
        return current == null
                || current.mapping() != entry.mapping()
                || !known.guard.permits(current)
                || (current.startTicks() <= entry.startTicks()
                        && !current.value().equals(entry.value()));
    }

    private @Nullable RegionEntry find(Bytes key, long mapping, Supplier<@Nullable Bytes> read) {
        RegionEntry entry = invalidations
                .attempt(
                        new Row(this, key),
                        storage.map().storeKey(key),
                        () -> Optional.ofNullable(RegionEntry.decode(read.get())))
                .flatMap(found -> found)
                .orElse(null);
        return entry != null && entry.mapping() == mapping && passesRegionGuard(entry) ? entry : null;
    }

    private boolean passesRegionGuard(RegionEntry entry) {
        Known last = known;
        int index = Long.hashCode(entry.id()) & (CHECKED.length() - 1);
        boolean checked = CHECKED.get(index) == entry.id() || entry.startMillis() + ARRIVAL_MILLIS < last.readMillis;
        if (checked && last.guard.permits(entry)) {
            return true;
        }
        boolean passes = readRegionGuard().permits(entry);
        if (passes) {
            CHECKED.set(index, entry.id());
        }
        return passes;
    }

    private Guard readRegionGuard() {
        long nowMillis = System.currentTimeMillis();
        Optional<Guard> guard = invalidations.attempt(
                this,
                guards.storeKey(regionGuard),
                () -> guards.get(regionGuard).map(Guard::decode).orElse(Guard.NONE));
        guard.ifPresent(read -> known = new Known(read, nowMillis));
        return guard.orElse(Guard.UNKNOWN);
    }

    private Bytes guardOf(Bytes key) {
        String companion = SlotTags.companionOf(storage.map().storeKey(key));
        return guards.storeKey(companion.substring(0, companion.indexOf('}') + 1));
    }
}
