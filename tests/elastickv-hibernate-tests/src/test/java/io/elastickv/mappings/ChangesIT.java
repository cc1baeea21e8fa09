package io.elastickv.mappings;

import static io.elastickv.mappings.Factories.assertCached;
import static io.elastickv.mappings.Factories.isCached;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Codecs;
import io.elastickv.api.Limits;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.mappings.Items.Change;
import io.elastickv.mappings.Items.Folder;
import io.elastickv.mappings.Items.Item;
import jakarta.persistence.LockModeType;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.SessionFactory;
import org.hibernate.cache.jcache.internal.JCacheRegionFactory;
import org.hibernate.query.Query;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Interleaves the changes of one instance with the reads of another. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChangesIT {
    private final Factories factories = new Factories();
    private final Items.Clock clock = new Items.Clock();
    private LocalCluster cluster;
    private SessionFactory writer;
    private SessionFactory reader;

    @BeforeAll
    void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(30))
                .startAndAwaitReady();
        writer = start(0, clock);
        reader = start(1, JCacheRegionFactory.class.getName());
    }

    private SessionFactory start(int node, Object regionFactory) {
        return factories.start(cluster.node(node), settings -> {
            Items.addTo(settings);
            settings.setProperty("hibernate.cache.use_query_cache", "true");
            settings.setProperty("hibernate.cache.auto_evict_collection_cache", "true");
            settings.getProperties().put("hibernate.cache.region.factory_class", regionFactory);
        });
    }

    @AfterEach
    void resetClock() {
        clock.secondsBehind = 0;
    }

    @AfterAll
    void stop() {
        factories.close();
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void aCommitIsVisibleBeforeHibernateUnlocks(Change change) {
        for (Item item : Items.MUTABLE.stream().map(type -> insert(type.get())).toList()) {
            assertCached(reader, item::read, "old");
            assertCached(reader, item::query, "old");
            try (var session = change.begin(writer, item)) {
                assertRead(item, "old");
                session.doWork(Connection::commit);
                assertRead(item, change.result());
                session.getTransaction().commit();
            }
            assertRead(item, change.result());
        }
    }

    @ParameterizedTest
    @EnumSource
    void aSlowLoadDoesNotOutliveAChange(Change change) {
        for (var type : Items.MUTABLE) {
            Item item = insert(type.get());
            loadAround(item, () -> change.commit(writer, item));
            assertRead(item, change.result());
        }
    }

    @Test
    void aSlowLoadDoesNotOutliveAnEviction() {
        List<Consumer<Item>> evictions = List.of(
                item -> writer.getCache().evict(item.getClass(), item.id),
                item -> writer.getCache().evictAllRegions());
        for (var eviction : evictions) {
            Item item = insert(new Items.ReadOnly());
            loadAround(item, () -> {
                factories.sql(item.update());
                eviction.accept(item);
            });
            assertCached(reader, item::read, "new");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"UPDATE", "BULK"})
    void uncommittedRowsAreNeverCached(Change change) {
        for (var type : Items.MUTABLE) {
            Item item = insert(type.get());
            try (var session = (Session) change.begin(writer, item)) {
                session.clear();
                assertThat(item.read(session)).isEqualTo("new");
                assertRead(item, "old");
                session.getTransaction().rollback();
            }
            assertCached(reader, item::read, "old");
        }
    }

    @Test
    void theRolledBackInsertOfAStatelessSessionIsNotCached() {
        Item item = new Items.ReadWrite();
        try (var session = writer.openStatelessSession()) {
            session.beginTransaction();
            session.insert(item);
            assertThat(session.get(item.getClass(), item.id)).isNotNull();
            session.getTransaction().rollback();
        }
        assertRead(item, "deleted");
    }

    @Test
    void aRegionStaysLockedUntilItsLastWriterHasFinished() {
        Item item = insert(new Items.ReadWrite());
        try (var outer = Change.BULK.begin(writer, item)) {
            Change.BULK.commit(writer, insert(new Items.ReadWrite()));
            assertRead(item, "old");
            outer.doWork(Connection::commit);
            assertRead(item, "new");
            outer.getTransaction().commit();
        }
        assertCached(reader, item::read, "new");
    }

    @Test
    void aLockSurvivesEvictions() {
        Item item = insert(new Items.ReadWrite());
        try (var session = Change.UPDATE.begin(writer, item)) {
            reader.getCache().evict(item.getClass(), item.id);
            reader.getCache().evictAllRegions();
            assertRead(item, "old");
            assertThat(reader.getCache().contains(item.getClass(), item.id)).isFalse();
            session.getTransaction().commit();
        }
    }

    @Test
    void aTransactionThatIsOlderThanTheGuardsCachesNothing() {
        try (var fresh = new Factories()) {
            var slow = new Items.Clock();
            var factory = fresh.start(
                    cluster.node(0),
                    settings -> settings.addAnnotatedClass(Items.ReadWrite.class)
                            .getProperties()
                            .put("hibernate.cache.region.factory_class", slow));
            fresh.sql("insert into ReadWrite(id) values (1)");
            slow.secondsBehind = 61;
            factory.inTransaction(session -> session.find(Items.ReadWrite.class, 1L));
            assertThat(factory.getCache().contains(Items.ReadWrite.class, 1L)).isFalse();
        }
    }

    @Test
    void theCommitOfALongTransactionRenewsItsLocks() {
        Item item = insert(new Items.ReadWrite());
        clock.secondsBehind = 120;
        try (var session = (Session) Change.UPDATE.begin(writer, item)) {
            clock.secondsBehind = 0;
            assertCached(reader, item::read, "old");
            var beforeUnlock = new AtomicReference<>();
            session.addEventListeners(new SessionEventListener() {
                @Override
                public void transactionCompletion(boolean successful) {
                    beforeUnlock.set(reader.fromTransaction(item::read));
                }
            });
            session.getTransaction().commit();
            assertThat(beforeUnlock).hasValue("new");
        }
    }

    @Test
    @Tag("extended")
    void aBatchJobTakesABoundedNumberOfLocks() {
        factories.sql("insert into Nonstrict(id, name) select -x, 'old' from system_range(1, 10000)");
        Item last = new Items.Nonstrict();
        last.id = -1;
        assertCached(reader, last::read, "old");
        var guards = cluster.node(0).map("jcache.guards", Codecs.utf8(), Codecs.bytes());
        long before = guards.size();
        writer.inTransaction(session -> {
            session.setCacheMode(org.hibernate.CacheMode.IGNORE);
            session.createQuery("from Nonstrict where id < 0 order by id", Items.Nonstrict.class)
                    .list()
                    .forEach(item -> item.name = "new");
        });
        assertThat(guards.size() - before).isLessThan(1_010);
        assertCached(reader, last::read, "new");
    }

    @Test
    void collectionsAndNaturalIdsFollowStatelessAndNativeChanges() {
        var item = insert(new Items.Tagged());
        String code = item.code;
        Function<Session, Object> hasCode =
                session -> session.bySimpleNaturalId(Items.Tagged.class).getReference(code) != null;
        assertCached(reader, item::readTags, "old");
        assertCached(reader, hasCode, true);

        item.tags = new ArrayList<>(List.of("new"));
        item.code = "other";
        Change.STATELESS_UPDATE.commit(writer, item);
        assertCached(reader, item::readTags, "new");
        assertThat(reader.<Object>fromTransaction(hasCode)).isEqualTo(false);

        writer.inTransaction(session -> session.createNativeMutationQuery("update Tagged_tags set tags = 'native'")
                .executeUpdate());
        assertCached(reader, item::readTags, "native");
    }

    @Test
    void anInverseCollectionFollowsItsElements() {
        var parent = insert(new Folder());
        Function<Session, Object> size =
                session -> session.find(Folder.class, parent.id).children.size();
        assertCached(reader, size, 0);
        var child = new Folder();
        child.parent = parent;
        insert(child);
        assertCached(reader, size, 1);
        child.parent = null;
        Change.STATELESS_UPDATE.commit(writer, child);
        assertCached(reader, size, 0);
    }

    @Test
    void aForcedVersionIncrementIsVisible() {
        long id = insert(new Folder()).id;
        String row = "from Folder where id = " + id;
        List<BiConsumer<Session, LockModeType>> increments = List.of(
                (session, mode) ->
                        session.createQuery(row, Folder.class).setLockMode(mode).list(),
                (session, mode) -> session.find(Folder.class, id, mode),
                (session, mode) -> session.find(Folder.class, session.find(Folder.class, id).id, mode),
                (session, mode) -> session.lock(session.find(Folder.class, id), mode),
                (session, mode) -> session.refresh(session.find(Folder.class, id), mode));
        for (var mode : List.of(LockModeType.OPTIMISTIC_FORCE_INCREMENT, LockModeType.PESSIMISTIC_FORCE_INCREMENT)) {
            for (var increment : increments) {
                writer.inTransaction(session -> increment.accept(session, mode));
                Function<Session, Query<Integer>> query =
                        session -> session.createQuery("select version " + row, Integer.class);
                Object version = reader.fromTransaction(query.andThen(Query::uniqueResult));
                assertCached(reader, session -> session.find(Folder.class, id).version, version);
                assertCached(reader, query.andThen(it -> it.setCacheable(true).uniqueResult()), version);
            }
        }
    }

    @Test
    void aSessionDoesNotCacheTheInsertsOfATransactionThatItShares() {
        Item item = new Items.ReadWrite();
        try (var session = writer.openSession()) {
            session.beginTransaction();
            session.persist(item);
            session.flush();
            try (var sharing = session.sessionWithOptions().connection().openSession()) {
                assertThat(item.read(sharing)).isEqualTo("old");
            }
            session.getTransaction().rollback();
        }
        assertRead(item, "deleted");
    }

    @Test
    void aDeleteLocksItsNaturalId() {
        var item = insert(new Items.Tagged());
        Function<Session, Object> exists =
                session -> session.bySimpleNaturalId(Items.Tagged.class).getReference(item.code) != null;
        try (var session = Change.DELETE.begin(writer, item)) {
            assertThat(reader.<Object>fromTransaction(exists)).isEqualTo(true);
            session.doWork(Connection::commit);
            assertThat(reader.<Object>fromTransaction(exists)).isEqualTo(false);
            session.getTransaction().commit();
        }
    }

    @Test
    void theLocksOfAFailedFlushEndWithTheTransaction() {
        var item = insert(new Items.Tagged());
        assertThatThrownBy(() -> writer.inTransaction(session -> {
                    var found = session.find(Items.Tagged.class, item.id);
                    found.tags.add("lost");
                    found.name = "too long".repeat(100);
                }))
                .hasMessageContaining("too long");
        assertCached(reader, item::readTags, "old");
    }

    @Test
    void aValueAboveTheSizeLimitIsNotCachedAndStopsNothing() {
        Item item = insert(new Items.ReadWrite());
        assertCached(reader, item::read, "old");
        Function<Session, Object> large =
                session -> session.createNativeQuery("select repeat('x', " + Limits.MAX_VALUE_BYTES + ")", String.class)
                        .setCacheable(true)
                        .getSingleResult()
                        .length();
        assertThat(isCached(reader, large, Limits.MAX_VALUE_BYTES)).isFalse();
        assertThat(isCached(reader, item::read, "old")).isTrue();
    }

    private void loadAround(Item item, Runnable change) {
        reader.getCache().evict(item.getClass(), item.id);
        reader.inTransaction(session -> {
            session.addEventListeners(new Items.SlowLoad(change));
            assertThat(item.read(session)).isEqualTo("old");
        });
    }

    private void assertRead(Item item, String name) {
        assertThat(reader.<Object>fromTransaction(item::read)).as("%s", item).isEqualTo(name);
        assertThat(reader.<Object>fromTransaction(item::query))
                .as("query of %s", item)
                .isEqualTo(name);
    }

    private <T extends Item> T insert(T item) {
        writer.inTransaction(session -> session.persist(item));
        return item;
    }
}
