package io.elastickv.jcache.internal.hibernate;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import javax.cache.CacheManager;
import org.hibernate.SessionFactory;
import org.hibernate.SessionFactoryObserver;
import org.hibernate.StatelessSession;
import org.hibernate.boot.Metadata;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.cache.cfg.spi.DomainDataRegionBuildingContext;
import org.hibernate.cache.cfg.spi.DomainDataRegionConfig;
import org.hibernate.cache.jcache.internal.JCacheAccessImpl;
import org.hibernate.cache.jcache.internal.JCacheRegionFactory;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.QueryResultsRegion;
import org.hibernate.cache.spi.Region;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.cache.spi.TimestampsRegion;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.support.DirectAccessRegionTemplate;
import org.hibernate.cache.spi.support.DomainDataRegionTemplate;
import org.hibernate.cache.spi.support.StorageAccess;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the application's JCache region factory, which still finds the provider and creates the caches. The regions on
 * Elastickv's caches are replaced, because Hibernate's own regions synchronize only within one JVM. The regions of
 * other providers stay as they are. Thread-safe.
 *
 * <p>This class extends Hibernate's factory because applications cast to that class to obtain the cache manager.
 */
final class ClusterRegionFactory extends JCacheRegionFactory {
    final UnreportedChanges unreported = new UnreportedChanges(this);

    private final JCacheRegionFactory standard;

    /** The digests by the ID of the session factory. Several session factories can share a region factory. */
    private final Map<String, MappingDigests> digests = new ConcurrentHashMap<>();

    private volatile @Nullable Invalidations invalidations;

    private ClusterRegionFactory(JCacheRegionFactory standard) {
        this.standard = standard;
    }

    static RegionFactory wrap(RegionFactory chosen) {
        return chosen instanceof JCacheRegionFactory standard && !(chosen instanceof ClusterRegionFactory)
                ? new ClusterRegionFactory(standard)
                : chosen;
    }

    /** Gives a session factory's mapping to its regions as soon as the mapping is complete. */
    static void integrate(Metadata metadata, SessionFactoryImplementor sessions) {
        if (sessions.getCache().getRegionFactory() instanceof ClusterRegionFactory regions) {
            // The session factory keeps its observers, but should not keep the large metadata.
            var once = new AtomicReference<>(metadata);
            sessions.addObserver(new SessionFactoryObserver() {
                @Override
                public void sessionFactoryCreated(SessionFactory created) {
                    Metadata complete = requireNonNull(once.getAndSet(null));
                    if (regions.invalidations != null) {
                        regions.digestsOf(sessions).compute(complete, sessions.getProperties());
                        regions.unreported.listenTo(sessions);
                    }
                }
            });
        }
    }

    Invalidations invalidations() {
        return requireNonNull(invalidations);
    }

    @Override
    public DomainDataRegion buildDomainDataRegion(
            DomainDataRegionConfig config, DomainDataRegionBuildingContext context) {
        DomainDataRegion region = standard.buildDomainDataRegion(config, context);
        RegionStorage storage = storageOf(region);
        return storage == null
                ? region
                : new DataRegion(
                        region,
                        this,
                        new RegionEntries(storage, invalidations()),
                        digestsOf(context.getSessionFactory()));
    }

    @Override
    public QueryResultsRegion buildQueryResultsRegion(String name, SessionFactoryImplementor sessions) {
        QueryResultsRegion region = standard.buildQueryResultsRegion(name, sessions);
        RegionStorage storage = storageOf(region);
        return storage == null
                ? region
                : new QueryRegion(region, this, new RegionEntries(storage, invalidations()), digestsOf(sessions));
    }

    @Override
    public TimestampsRegion buildTimestampsRegion(String name, SessionFactoryImplementor sessions) {
        TimestampsRegion region = standard.buildTimestampsRegion(name, sessions);
        RegionStorage storage = storageOf(region);
        return storage == null ? region : new TableTimestamps(region, this, storage, invalidations());
    }

    @Override
    public CacheTransactionSynchronization createTransactionContext(SharedSessionContractImplementor session) {
        if (invalidations == null) {
            return standard.createTransactionContext(session);
        }
        SessionLocks locks = new SessionLocks(session, this, invalidations());
        if (session instanceof StatelessSession) {
            unreported.opened(locks);
        }
        return locks;
    }

    private MappingDigests digestsOf(SessionFactoryImplementor sessions) {
        return digests.computeIfAbsent(sessions.getSessionFactoryOptions().getUuid(), id -> new MappingDigests());
    }

    /** Returns the storage behind one of Hibernate's regions, or null if another provider stores the region. */
    private synchronized @Nullable RegionStorage storageOf(Region region) {
        StorageAccess access = region instanceof DomainDataRegionTemplate data
                ? data.getCacheStorageAccess()
                : region instanceof DirectAccessRegionTemplate direct ? direct.getStorageAccess() : null;
        if (!(access instanceof JCacheAccessImpl jcache)) {
            return null;
        }
        javax.cache.Cache<?, ?> cache = jcache.getUnderlyingCache();
        RegionStorage storage;
        try {
            storage = cache.unwrap(RegionStorage.class);
        } catch (RuntimeException otherProvider) {
            return null;
        }
        if (storage != null && invalidations == null) {
            invalidations = new Invalidations(storage.node());
        }
        return storage;
    }

    @Override
    protected void prepareForUse(SessionFactoryOptions options, Map<String, Object> settings) {
        standard.start(options, settings);
    }

    @Override
    protected void releaseFromUse() {
        if (invalidations != null) {
            invalidations().close();
            invalidations = null;
        }
        standard.stop();
    }

    @Override
    public CacheManager getCacheManager() {
        return standard.getCacheManager();
    }

    @Override
    public boolean isMinimalPutsEnabledByDefault() {
        return standard.isMinimalPutsEnabledByDefault();
    }

    @Override
    public AccessType getDefaultAccessType() {
        return standard.getDefaultAccessType();
    }

    @Override
    public String qualify(String regionName) {
        return standard.qualify(regionName);
    }

    @Override
    public long nextTimestamp() {
        return standard.nextTimestamp();
    }

    @Override
    public long getTimeout() {
        return standard.getTimeout();
    }
}
