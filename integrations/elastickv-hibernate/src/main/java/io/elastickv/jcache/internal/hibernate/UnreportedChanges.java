package io.elastickv.jcache.internal.hibernate;

import java.lang.reflect.Method;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.LockMode;
import org.hibernate.StatelessSession;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.AbstractEvent;
import org.hibernate.event.spi.AbstractPreDatabaseOperationEvent;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PreDeleteEvent;
import org.hibernate.event.spi.PreUpsertEvent;
import org.hibernate.event.spi.PreUpsertEventListener;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.CollectionType;
import org.hibernate.type.CompositeType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks the cached data that Hibernate changes without locking. Thread-safe.
 *
 * <ul>
 *   <li>A stateless session ignores queries, natural IDs and inverse collections, and in Hibernate 6 the whole cache.
 *   <li>A bulk update ignores the collections that the changed entities own.
 *   <li>A delete evicts its natural ID only after the commit, when the instance may have died.
 *   <li>A forced version increment ignores queries, and in Hibernate 6 sometimes the row too.
 * </ul>
 */
final class UnreportedChanges {
    private static final Logger LOG = LoggerFactory.getLogger(UnreportedChanges.class);

    /** The method's return type differs between Hibernate's versions, so a compiled call would not link. */
    private static final Method GET_SESSION = Stream.of(AbstractEvent.class.getMethods())
            .filter(method -> method.getName().equals("getSession"))
            .findAny()
            .orElseThrow();

    private final ClusterRegionFactory regions;
    private final Set<SessionLocks> stateless =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private volatile boolean supported;

    UnreportedChanges(ClusterRegionFactory regions) {
        this.regions = regions;
    }

    void opened(SessionLocks ofStatelessSession) {
        stateless.removeIf(SessionLocks::isClosed);
        stateless.add(ofStatelessSession);
    }

    void listenTo(SessionFactoryImplementor sessions) {
        try {
            EventListenerRegistry events = sessions.getEventEngine().getListenerRegistry();
            events.getEventListenerGroup(EventType.PRE_INSERT).appendListener(event -> before(event, true));
            events.getEventListenerGroup(EventType.PRE_UPDATE).appendListener(event -> before(event, false));
            // With a lambda, the JVM could not verify this class before Hibernate 6.6, which introduced the event.
            events.getEventListenerGroup(EventType.PRE_UPSERT).appendListener(new PreUpsertEventListener() {
                @Override
                public boolean onPreUpsert(PreUpsertEvent event) {
                    return before(event, false);
                }
            });
            events.getEventListenerGroup(EventType.PRE_DELETE).appendListener(event -> before(event, false));
            events.getEventListenerGroup(EventType.POST_LOAD)
                    .appendListener(event -> lockForcedVersion(event.getSession(), event.getEntity()));
            events.getEventListenerGroup(EventType.LOCK)
                    .appendListener(event -> lockForcedVersion(event.getSession(), event.getObject()));
            events.getEventListenerGroup(EventType.LOAD)
                    .appendListener((event, type) -> lockForcedVersion(event.getSession(), event.getResult()));
            Refreshes.wrap(events.getEventListenerGroup(EventType.REFRESH));
            supported = true;
        } catch (LinkageError e) {
            LOG.warn(
                    "With this version of Hibernate, stateless sessions do not invalidate the cache. Use"
                            + " Hibernate 6.6 or 7: {}",
                    e.toString());
        }
    }

    void beforeBulkUpdate(SharedSessionContractImplementor session, String rootEntity) {
        if (supported) {
            var model = session.getFactory().getMappingMetamodel();
            for (String name : model.getEntityDescriptor(rootEntity).getSubclassEntityNames()) {
                EntityPersister entity = model.getEntityDescriptor(name);
                lockTables(entity, SessionLocks.of(session)::lock);
                lockRegions(entity, SessionLocks.of(session)::lock);
            }
        }
    }

    /** Returns false, which lets the change proceed. */
    private boolean before(AbstractPreDatabaseOperationEvent event, boolean inserts) {
        EntityPersister entity = event.getPersister();
        SharedSessionContractImplementor source = sessionOf(event);
        if (source != null && !(source instanceof StatelessSession)) {
            if (event instanceof PreDeleteEvent delete && entity.hasNaturalIdCache()) {
                lockNaturalId(source, entity, delete.getDeletedState());
            }
            return false;
        }
        // In Hibernate 6, the event of a stateless session does not name the session.
        List<SharedSessionContractImplementor> candidates = source != null
                ? List.of(source)
                : List.copyOf(stateless).stream()
                        .flatMap(locks -> locks.sessionOfThisThread().stream())
                        .toList();
        for (SharedSessionContractImplementor session : candidates) {
            lockTables(entity, SessionLocks.of(session)::lock);
            lockContainingCollections(entity, SessionLocks.of(session)::lock);
            if (inserts) {
                SessionLocks.of(session).cacheNothingInThisTransaction();
            } else {
                lockRow(session, entity, event.getId());
            }
        }
        if (candidates.isEmpty()) {
            // The session was handed to another thread. Nothing shows the end of the change, so the locks expire.
            Consumer<Guarded> lock = data -> regions.invalidations()
                    .lock(data, Guard.THIS_JVM, System.currentTimeMillis() + SessionLocks.LOCK_MILLIS);
            lockTables(entity, lock);
            lockRegions(entity, lock);
            lockContainingCollections(entity, lock);
        }
        return false;
    }

    private static void lockForcedVersion(SharedSessionContractImplementor session, @Nullable Object loaded) {
        if (loaded == null || !Hibernate.isInitialized(loaded)) {
            return;
        }
        EntityEntry row = session.getPersistenceContextInternal().getEntry(Hibernate.unproxy(loaded));
        LockMode mode = row == null ? LockMode.NONE : row.getLockMode();
        if (row != null
                && (mode == LockMode.OPTIMISTIC_FORCE_INCREMENT || mode == LockMode.PESSIMISTIC_FORCE_INCREMENT)) {
            EntityPersister entity = row.getPersister();
            SessionLocks locks = SessionLocks.of(session);
            lockTables(entity, locks::lock);
            if (entity.getCacheAccessStrategy() instanceof DataAccess.OfEntity access) {
                locks.lock(access.entries.row(access.generateCacheKey(
                        row.getId(), entity, session.getFactory(), session.getTenantIdentifier())));
            }
        }
    }

    /** Locks whole regions, because a stateless session does not know which collection a row leaves. */
    private static void lockContainingCollections(EntityPersister entity, Consumer<Guarded> lock) {
        var model = entity.getFactory().getMappingMetamodel();
        Set<String> roles = model.getCollectionRolesByEntityParticipant(entity.getEntityName());
        if (roles != null && entity.getFactory().getSessionFactoryOptions().isAutoEvictCollectionCache()) {
            for (String role : roles) {
                if (model.getCollectionDescriptor(role).getCacheAccessStrategy() instanceof DataAccess<?> access) {
                    lock.accept(access.entries);
                }
            }
        }
    }

    private static void lockRow(SharedSessionContractImplementor session, EntityPersister entity, Object id) {
        if (entity.getCacheAccessStrategy() instanceof DataAccess.OfEntity access) {
            access.remove(
                    session, access.generateCacheKey(id, entity, session.getFactory(), session.getTenantIdentifier()));
        }
        collectionsOf(entity).forEach(collection -> {
            if (collection.getCacheAccessStrategy() instanceof DataAccess.OfCollection access) {
                if (!entity.hasCollectionNotReferencingPK()) {
                    access.remove(
                            session,
                            access.generateCacheKey(
                                    id, collection, session.getFactory(), session.getTenantIdentifier()));
                } else {
                    access.removeAll(session);
                }
            }
        });
        lockNaturalId(session, entity, null);
    }

    /** Locks a row's natural ID, or all natural IDs if the row's old state is unknown. */
    private static void lockNaturalId(
            SharedSessionContractImplementor session, EntityPersister entity, Object @Nullable [] state) {
        if (entity.getNaturalIdCacheAccessStrategy() instanceof DataAccess.OfNaturalId access) {
            if (state == null) {
                access.removeAll(session);
            } else {
                Object values = entity.getNaturalIdMapping().extractNaturalIdFromEntityState(state);
                access.remove(session, access.generateCacheKey(values, entity, session));
            }
        }
    }

    private static void lockRegions(EntityPersister entity, Consumer<Guarded> lock) {
        Stream.concat(
                        Stream.of(entity.getCacheAccessStrategy(), entity.getNaturalIdCacheAccessStrategy()),
                        collectionsOf(entity).map(CollectionPersister::getCacheAccessStrategy))
                .forEach(strategy -> {
                    if (strategy instanceof DataAccess<?> access) {
                        lock.accept(access.entries);
                    }
                });
    }

    private static void lockTables(EntityPersister entity, Consumer<Guarded> lock) {
        if (entity.getFactory().getCache().getTimestampsCache().getRegion() instanceof TableTimestamps timestamps) {
            Stream.concat(
                            Stream.of(entity.getPropertySpaces()),
                            collectionsOf(entity).flatMap(collection -> Stream.of(collection.getCollectionSpaces())))
                    .map(timestamps::table)
                    .forEach(lock);
        }
    }

    /** Returns the collections that an entity writes, also those in its embeddables. */
    private static Stream<CollectionPersister> collectionsOf(EntityPersister entity) {
        return rolesIn(entity.getPropertyTypes())
                .map(entity.getFactory().getMappingMetamodel()::getCollectionDescriptor)
                .filter(it -> !it.isInverse());
    }

    private static Stream<String> rolesIn(Type[] types) {
        return Stream.of(types)
                .flatMap(type -> type instanceof CollectionType collection
                        ? Stream.of(collection.getRole())
                        : type instanceof CompositeType embeddable
                                ? rolesIn(embeddable.getSubtypes())
                                : Stream.empty());
    }

    private static @Nullable SharedSessionContractImplementor sessionOf(AbstractEvent event) {
        try {
            return (SharedSessionContractImplementor) GET_SESSION.invoke(event);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Cannot obtain the session of Hibernate's event.", e);
        }
    }
}
