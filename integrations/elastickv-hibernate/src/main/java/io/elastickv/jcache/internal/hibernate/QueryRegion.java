package io.elastickv.jcache.internal.hibernate;

import org.hibernate.cache.spi.QueryResultsRegion;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.cache.spi.support.AbstractRegion;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/** A region of query results, which Hibernate checks against the {@link TableTimestamps}. Thread-safe. */
final class QueryRegion extends AbstractRegion implements QueryResultsRegion {
    private final QueryResultsRegion standard;
    private final RegionEntries entries;
    private final MappingDigests digests;

    QueryRegion(QueryResultsRegion standard, RegionFactory factory, RegionEntries entries, MappingDigests digests) {
        super(standard.getName(), factory);
        this.standard = standard;
        this.entries = entries;
        this.digests = digests;
    }

    @Override
    public @Nullable Object getFromCache(Object key, SharedSessionContractImplementor session) {
        return entries.get(SessionLocks.of(session), key, digests.of(MappingDigests.QUERIES), false);
    }

    @Override
    public void putIntoCache(Object key, Object value, SharedSessionContractImplementor session) {
        entries.put(SessionLocks.of(session), key, digests.of(MappingDigests.QUERIES), value);
    }

    @Override
    public void clear() {
        entries.invalidations.evict(entries, standard::clear);
    }

    @Override
    public void destroy() {
        standard.destroy();
    }
}
