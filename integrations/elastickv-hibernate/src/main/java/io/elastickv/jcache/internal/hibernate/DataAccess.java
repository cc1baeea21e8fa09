package io.elastickv.jcache.internal.hibernate;

import java.util.Map;
import javax.cache.CacheException;
import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.access.CachedDomainDataAccess;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.access.SoftLock;
import org.hibernate.cache.spi.support.AbstractReadWriteAccess;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.metamodel.model.domain.NavigableRole;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/**
 * Implements all of Hibernate's concurrency strategies in the same way: a change locks its data before the commit, and
 * only a later load caches the data again. An updated value is not stored, because another instance may have committed
 * a later update. Thread-safe.
 *
 * @param <A> Hibernate's own implementation, which still creates the keys and removes entries through JCache
 */
abstract class DataAccess<A extends CachedDomainDataAccess> implements CachedDomainDataAccess {
    /** The session tracks its locks, so Hibernate's token needs no state. */
    private static final SoftLock IN_SESSION = new SoftLock() {};

    final A standard;
    final RegionEntries entries;
    final String role;
    private final DataRegion region;

    private DataAccess(A standard, DataRegion region, NavigableRole role) {
        this.standard = standard;
        this.region = region;
        this.role = role.getFullPath();
        entries = region.entries;
    }

    @Override
    public DomainDataRegion getRegion() {
        return region;
    }

    @Override
    public AccessType getAccessType() {
        return standard.getAccessType();
    }

    @Override
    public @Nullable Object get(SharedSessionContractImplementor session, Object key) {
        return entries.get(
                SessionLocks.of(session), key, region.digests.of(role), standard instanceof AbstractReadWriteAccess);
    }

    @Override
    public boolean contains(Object key) {
        return entries.contains(key, region.digests.of(role));
    }

    @Override
    public boolean putFromLoad(
            SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version) {
        return entries.put(SessionLocks.of(session), key, region.digests.of(role), value);
    }

    @Override
    public boolean putFromLoad(
            SharedSessionContractImplementor session, Object key, Object value, Object version, boolean minimalPuts) {
        return putFromLoad(session, key, value, version);
    }

    final boolean putInserted(SharedSessionContractImplementor session, Object key, Object value) {
        return getAccessType() != AccessType.NONSTRICT_READ_WRITE && putFromLoad(session, key, value, null);
    }

    @Override
    public SoftLock lockItem(SharedSessionContractImplementor session, Object key, @Nullable Object version) {
        remove(session, key);
        return IN_SESSION;
    }

    @Override
    public void remove(SharedSessionContractImplementor session, Object key) {
        SessionLocks.of(session).lockEntry(entries.row(key));
    }

    @Override
    public void unlockItem(SharedSessionContractImplementor session, Object key, SoftLock lock) {
        SessionLocks.of(session).unlock(entries.row(key));
    }

    /** Does nothing, because Hibernate next calls {@link #removeAll}, which knows the session. */
    @Override
    public SoftLock lockRegion() {
        return IN_SESSION;
    }

    @Override
    public void removeAll(SharedSessionContractImplementor session) {
        SessionLocks.of(session).lock(entries);
    }

    @Override
    public void unlockRegion(SoftLock lock) {}

    @Override
    public void evict(Object key) {
        entries.invalidations.evict(entries.row(key), () -> standard.evict(key));
    }

    @Override
    public void evictAll() {
        entries.invalidations.evict(entries, standard::evictAll);
    }

    static final class OfEntity extends DataAccess<EntityDataAccess> implements EntityDataAccess {
        private final UnreportedChanges unreported;

        OfEntity(EntityDataAccess standard, DataRegion region, NavigableRole role, UnreportedChanges unreported) {
            super(standard, region, role);
            this.unreported = unreported;
        }

        @Override
        public Object generateCacheKey(
                Object id, EntityPersister root, SessionFactoryImplementor factory, String tenant) {
            return standard.generateCacheKey(id, root, factory, tenant);
        }

        @Override
        public Object getCacheKeyId(Object key) {
            return standard.getCacheKeyId(key);
        }

        @Override
        public boolean insert(SharedSessionContractImplementor session, Object key, Object value, Object version) {
            return false;
        }

        @Override
        public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object value, Object version) {
            return putInserted(session, key, value);
        }

        @Override
        public boolean update(
                SharedSessionContractImplementor session, Object key, Object value, Object version, Object previous) {
            // Hibernate's read-only strategy throws its usual exception.
            return getAccessType() == AccessType.READ_ONLY && standard.update(session, key, value, version, previous);
        }

        @Override
        public boolean afterUpdate(
                SharedSessionContractImplementor session,
                Object key,
                Object value,
                Object version,
                Object previous,
                SoftLock lock) {
            unlockItem(session, key, lock);
            return false;
        }

        @Override
        public void removeAll(SharedSessionContractImplementor session) {
            super.removeAll(session);
            unreported.beforeBulkUpdate(session, role);
        }
    }

    static final class OfCollection extends DataAccess<CollectionDataAccess> implements CollectionDataAccess {
        private record RegionLock(long writer) implements SoftLock {}

        OfCollection(CollectionDataAccess standard, DataRegion region, NavigableRole role) {
            super(standard, region, role);
        }

        @Override
        public Object generateCacheKey(
                Object id, CollectionPersister collection, SessionFactoryImplementor factory, String tenant) {
            return standard.generateCacheKey(id, collection, factory, tenant);
        }

        @Override
        public Object getCacheKeyId(Object key) {
            return standard.getCacheKeyId(key);
        }

        /** Locks the region, because no {@link #removeAll} follows with {@code auto_evict_collection_cache}. */
        @Override
        public SoftLock lockRegion() {
            long writer = Guard.newId();
            try {
                entries.invalidations.lock(entries, writer, System.currentTimeMillis() + SessionLocks.LOCK_MILLIS);
                return new RegionLock(writer);
            } catch (CacheException e) {
                // Hibernate would ignore the exception, and commit without unlocking. The unlock is repeated until it
                // succeeds.
                return new RegionLock(Guard.THIS_JVM);
            }
        }

        @Override
        public void unlockRegion(SoftLock lock) {
            entries.invalidations.release(
                    Map.of(entries, lock instanceof RegionLock held ? held.writer : Guard.THIS_JVM));
        }
    }

    static final class OfNaturalId extends DataAccess<NaturalIdDataAccess> implements NaturalIdDataAccess {
        OfNaturalId(NaturalIdDataAccess standard, DataRegion region, NavigableRole role) {
            super(standard, region, role);
        }

        @Override
        public Object generateCacheKey(Object values, EntityPersister root, SharedSessionContractImplementor session) {
            return standard.generateCacheKey(values, root, session);
        }

        /** Implements the signature that the method has in Hibernate 5. */
        public Object generateCacheKey(
                Object[] values, EntityPersister root, SharedSessionContractImplementor session) {
            try {
                return NaturalIdDataAccess.class
                        .getMethod(
                                "generateCacheKey",
                                Object[].class,
                                EntityPersister.class,
                                SharedSessionContractImplementor.class)
                        .invoke(standard, values, root, session);
            } catch (ReflectiveOperationException e) {
                throw new CacheException("Cannot create the key of a natural ID.", e);
            }
        }

        @Override
        public Object getNaturalIdValues(Object key) {
            return standard.getNaturalIdValues(key);
        }

        @Override
        public boolean insert(SharedSessionContractImplementor session, Object key, Object id) {
            return false;
        }

        @Override
        public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object id) {
            return putInserted(session, key, id);
        }

        @Override
        public boolean update(SharedSessionContractImplementor session, Object key, Object id) {
            return false;
        }

        @Override
        public boolean afterUpdate(SharedSessionContractImplementor session, Object key, Object id, SoftLock lock) {
            unlockItem(session, key, lock);
            return false;
        }

        /** Does not fail, because Hibernate evicts natural IDs during reads and after commits. */
        @Override
        public void evict(Object key) {
            entries.invalidations.release(Map.of(entries.row(key), Guard.THIS_JVM));
        }
    }
}
