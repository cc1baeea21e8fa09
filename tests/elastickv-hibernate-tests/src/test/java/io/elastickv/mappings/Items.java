package io.elastickv.mappings;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.OneToMany;
import jakarta.persistence.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.SessionFactory;
import org.hibernate.SharedSessionContract;
import org.hibernate.StatelessSession;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.hibernate.cache.jcache.internal.JCacheRegionFactory;
import org.hibernate.cache.spi.support.SimpleTimestamper;
import org.hibernate.cfg.Configuration;

/** One entity for each concurrency strategy, and the ways to change their rows. */
final class Items {
    static final List<Supplier<Item>> MUTABLE = List.of(ReadWrite::new, Nonstrict::new, Transactional::new);
    private static final AtomicLong IDS = new AtomicLong();

    private Items() {}

    @MappedSuperclass
    abstract static class Item {
        @Id
        long id = IDS.incrementAndGet();

        String name = "old";

        /** Returns the name in this item's row, or "deleted". */
        final Object read(Session session) {
            Item found = session.find(getClass(), id);
            return found == null ? "deleted" : found.name;
        }

        final Object query(Session session) {
            return session.createQuery("select name from " + this + " where id = :id", String.class)
                    .setParameter("id", id)
                    .setCacheable(true)
                    .uniqueResultOptional()
                    .orElse("deleted");
        }

        final String update() {
            return "update " + this + " set name = 'new' where id = " + id;
        }

        @Override
        public String toString() {
            return getClass().getSimpleName();
        }
    }

    @Entity(name = "ReadWrite")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class ReadWrite extends Item {}

    @Entity(name = "Nonstrict")
    @Cache(usage = CacheConcurrencyStrategy.NONSTRICT_READ_WRITE)
    static class Nonstrict extends Item {}

    @Entity(name = "Transactional")
    @Cache(usage = CacheConcurrencyStrategy.TRANSACTIONAL)
    static class Transactional extends Item {}

    @Entity(name = "ReadOnly")
    @Cache(usage = CacheConcurrencyStrategy.READ_ONLY)
    static class ReadOnly extends Item {}

    @Entity(name = "Tagged")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    @NaturalIdCache
    static class Tagged extends Item {
        @NaturalId(mutable = true)
        String code = "code" + id;

        @ElementCollection
        @Cache(usage = CacheConcurrencyStrategy.NONSTRICT_READ_WRITE)
        List<String> tags = new ArrayList<>(List.of("old"));

        Object readTags(Session session) {
            return String.join(",", session.find(Tagged.class, id).tags);
        }
    }

    @Entity(name = "Folder")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Folder extends Item {
        @Version
        int version;

        @ManyToOne
        Folder parent;

        @OneToMany(mappedBy = "parent")
        @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
        List<Folder> children = new ArrayList<>();
    }

    enum Change {
        UPDATE,
        DELETE,
        BULK,
        NATIVE,
        STATELESS_UPDATE,
        STATELESS_UPSERT,
        STATELESS_DELETE,
        STATELESS_BULK;

        String result() {
            return this == DELETE || this == STATELESS_DELETE ? "deleted" : "new";
        }

        /** Sends the change to the database, and returns the session with its open transaction. */
        SharedSessionContract begin(SessionFactory factory, Item item) {
            SharedSessionContract session =
                    name().startsWith("STATELESS") ? factory.openStatelessSession() : factory.openSession();
            session.beginTransaction();
            item.name = "new";
            try {
                switch (this) {
                    case UPDATE -> ((Session) session).find(item.getClass(), item.id).name = "new";
                    case DELETE -> ((Session) session).remove(((Session) session).getReference(item));
                    case BULK, STATELESS_BULK ->
                        session.createMutationQuery(item.update()).executeUpdate();
                    case NATIVE ->
                        session.createNativeMutationQuery(item.update()).executeUpdate();
                    case STATELESS_UPDATE -> ((StatelessSession) session).update(item);
                    case STATELESS_UPSERT -> ((StatelessSession) session).upsert(item);
                    case STATELESS_DELETE -> ((StatelessSession) session).delete(item);
                }
                if (session instanceof Session stateful) {
                    stateful.flush();
                }
                return session;
            } catch (RuntimeException e) {
                session.getTransaction().rollback();
                session.close();
                throw e;
            }
        }

        void commit(SessionFactory factory, Item item) {
            try (var session = begin(factory, item)) {
                session.getTransaction().commit();
            }
        }
    }

    /** Runs a step when Hibernate has read a row, but has not cached the row yet. */
    static final class SlowLoad implements SessionEventListener {
        private Runnable step;

        SlowLoad(Runnable step) {
            this.step = step;
        }

        @Override
        public void cachePutStart() {
            step.run();
            step = () -> {};
        }
    }

    /** An application's own region factory, whose clock can be set back. */
    static final class Clock extends JCacheRegionFactory {
        volatile long secondsBehind;

        @Override
        public long nextTimestamp() {
            return super.nextTimestamp() - secondsBehind * 1000 * SimpleTimestamper.ONE_MS;
        }
    }

    static void addTo(Configuration settings) {
        List.of(ReadWrite.class, Nonstrict.class, Transactional.class, ReadOnly.class, Tagged.class, Folder.class)
                .forEach(settings::addAnnotatedClass);
    }
}
