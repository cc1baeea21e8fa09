package io.elastickv.jcache.internal.hibernate;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.internal.shared.SlotTags;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.cache.spi.TimestampsRegion;
import org.hibernate.cache.spi.support.AbstractRegion;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/** The time of each table's last change, which is the latest time of the table's {@link Guard}. Thread-safe. */
final class TableTimestamps extends AbstractRegion implements TimestampsRegion {
    private static final Long CHANGING = Long.MAX_VALUE;

    private record Table(RegionStorage storage, Bytes key) implements Guarded {
        @Override
        public void invalidate(KeyValueStore store, UnaryOperator<Guard> change) {
            Bytes entry = storage.map().storeKey(key);
            Bytes guard = Guard.mapOf(storage.node()).storeKey(SlotTags.companionOf(entry));
            store.transact(List.of(guard, entry), transaction -> {
                Guard changed = change.apply(Guard.read(transaction, guard));
                changed.write(transaction, guard, true);
                storage.putPermanently(
                        transaction, key, storage.encodeValue(changed.latestMillis() * Guard.TICKS_PER_MILLI));
                return true;
            });
        }
    }

    private final TimestampsRegion standard;
    private final RegionStorage storage;
    private final Invalidations invalidations;

    TableTimestamps(
            TimestampsRegion standard, RegionFactory factory, RegionStorage storage, Invalidations invalidations) {
        super(standard.getName(), factory);
        this.standard = standard;
        this.storage = storage;
        this.invalidations = invalidations;
    }

    Guarded table(Object name) {
        return new Table(storage, storage.encodeKey(name));
    }

    @Override
    public @Nullable Object getFromCache(Object name, SharedSessionContractImplementor session) {
        Bytes key = storage.encodeKey(name);
        if (SessionLocks.of(session).holds(new Table(storage, key))) {
            return CHANGING;
        }
        return invalidations
                .attempt(
                        new Table(storage, key),
                        storage.map().storeKey(key),
                        () -> Optional.ofNullable(storage.read(key)).map(storage::decodeValue))
                .orElse(Optional.of(CHANGING))
                .orElse(null);
    }

    @Override
    public void putIntoCache(Object name, Object ticks, SharedSessionContractImplementor session) {
        // Hibernate announces a change with a future time, and puts the present time when the transaction has ended.
        SessionLocks locks = SessionLocks.of(session);
        Guarded table = table(name);
        if ((Long) ticks > getRegionFactory().nextTimestamp()) {
            locks.lock(table);
        } else if (locks.holds(table)) {
            locks.unlock(table);
        } else {
            invalidations.release(Map.of(table, Guard.THIS_JVM));
        }
    }

    /** Does nothing, because Hibernate would trust outdated results without the timestamps. */
    @Override
    public void clear() {}

    @Override
    public void destroy() {
        standard.destroy();
    }
}
