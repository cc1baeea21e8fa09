package io.elastickv.mappings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.hibernate.annotations.CacheConcurrencyStrategy.READ_WRITE;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.OptimisticLockException;
import jakarta.persistence.Version;
import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.hibernate.annotations.TenantId;
import org.hibernate.query.TypedParameterValue;
import org.hibernate.type.StandardBasicTypes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Changes cached data through one session factory, and reads the data through a factory on another node. This test has
 * its own package, so that the Spring Boot application of the other tests does not find its entities.
 */
@Tag("extended")
class MappingsIT {
    @Entity(name = "Article")
    @Cache(usage = READ_WRITE)
    @NaturalIdCache
    static class Article {
        @Id
        long id = 1;

        @Version
        int version;

        @NaturalId(mutable = true)
        String code = "a";

        @ElementCollection
        @Cache(usage = READ_WRITE)
        List<String> tags = new ArrayList<>(List.of("a"));
    }

    @Entity(name = "Book")
    static class Book extends Article {
        String title = "a";
    }

    @Entity(name = "Note")
    @Cache(usage = READ_WRITE)
    static class Note {
        @Id
        long id = 1;

        @TenantId
        String tenant;
    }

    private final LocalCluster cluster = LocalCluster.builder()
            .nodes(3)
            .shards(1)
            .requestTimeout(Duration.ofSeconds(30))
            .startAndAwaitReady();
    private final Factories factories = new Factories();
    private SessionFactory writer;
    private SessionFactory reader;
    private Object tenant;

    @AfterEach
    void stop() {
        try (cluster;
                factories) {
            // Closes the factories before their nodes.
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "simple"})
    void subclassesCollectionsAndNaturalIdsFollowCommitsButNotRollbacks(String keys) {
        start(keys, Article.class, Book.class);
        write(session -> session.persist(new Book()));
        assertBook("a");
        assertThat(writer.getCache().contains(Book.class, 1L)).isTrue();

        write(session -> rename(session, "b"));
        assertThat(reader.getCache().contains(Book.class, 1L)).isFalse();
        assertThat(this.<Article>read(session -> byCode(session, "a"))).isNull();
        assertBook("b");

        try (var session = writer.openSession()) {
            session.beginTransaction();
            rename(session, "c");
            session.clear();
            assertThat(describe(session, "c")).isEqualTo("cc[c][c]");
            assertThat(this.<String>read(other -> describe(other, "b"))).isEqualTo("bb[b][b]");
            session.getTransaction().rollback();
        }
        assertThat(this.<Article>read(session -> byCode(session, "c"))).isNull();
        assertBook("b");

        assertThatThrownBy(() -> write(session -> {
                    session.find(Book.class, 1L).title = "lost";
                    reader.inTransaction(other -> rename(other, "d"));
                }))
                .isInstanceOf(OptimisticLockException.class);
        assertBook("d");

        write(session -> session.remove(session.find(Book.class, 1L)));
        assertThat(this.<Book>read(session -> session.find(Book.class, 1L))).isNull();
        assertThat(this.<Article>read(session -> byCode(session, "d"))).isNull();
    }

    @Test
    void tenantsShareNoEntriesEvenIfTheirHashCodesAreEqual() {
        start("default", Note.class);
        Function<Session, Object> count = session -> session.createQuery("select count(*) from Note", Long.class)
                .setCacheable(true)
                .getSingleResult();
        tenant = "Aa";
        write(session -> session.persist(new Note()));
        assertCached(session -> session.find(Note.class, 1L).tenant, "Aa");
        assertCached(count, 1L);
        tenant = "BB";
        assertThat(this.<Note>read(session -> session.find(Note.class, 1L))).isNull();
        assertCached(count, 0L);
    }

    @Test
    void differentParametersHaveDifferentResults() {
        start("default");
        List<Object> values = List.of(
                new TypedParameterValue<>(StandardBasicTypes.STRING, null),
                "",
                "null",
                "Aa",
                "BB",
                1,
                2L,
                1.5,
                2.5f,
                'x',
                true,
                false,
                new BigDecimal("1.0"),
                new BigDecimal("1.00"),
                new UUID(0, 1),
                new UUID(1, 0),
                LocalDate.EPOCH,
                Instant.EPOCH,
                Instant.EPOCH.plusNanos(1),
                new Timestamp(0),
                Timestamp.from(Instant.EPOCH.plusNanos(1)),
                new byte[] {1},
                new byte[] {1, 0},
                List.of("a", "bc"),
                List.of("ab", "c"),
                List.of("bc", "a"));
        // With a result class, Hibernate 7.4 compares types by identity, and never accepts a deserialized result.
        Function<Session, List<Object>> results = session -> values.stream()
                .map(value -> session.createNativeQuery(
                                "select rand() where length(concat('x', :value)) > 0", Object.class)
                        .setParameter("value", value)
                        .setCacheable(true)
                        .getSingleResult())
                .toList();
        List<Object> first = writer.fromTransaction(results);
        assertThat(first).doesNotHaveDuplicates();
        assertThat(read(results)).isEqualTo(first);
    }

    private static void rename(Session session, String name) {
        Book book = session.find(Book.class, 1L);
        book.title = name;
        book.code = name;
        book.tags.set(0, name);
        session.flush();
    }

    private static Article byCode(Session session, String code) {
        return session.bySimpleNaturalId(Article.class).load(code);
    }

    private static String describe(Session session, String code) {
        Book book = (Book) byCode(session, code);
        return book.title
                + book.code
                + book.tags
                + session.createQuery("select title from Book b where b = :book", String.class)
                        .setParameter("book", book)
                        .setCacheable(true)
                        .list();
    }

    private void assertBook(String name) {
        assertCached(session -> describe(session, name), "xx[x][x]".replace("x", name));
    }

    /** Waits for a read that needs no statement. The reads before it must have the expected result too. */
    private void assertCached(Function<Session, Object> query, Object expected) {
        await().pollDelay(Duration.ZERO).atMost(Duration.ofSeconds(30)).until(() -> {
            reader.getStatistics().clear();
            assertThat(read(query)).isEqualTo(expected);
            return reader.getStatistics().getPrepareStatementCount() == 0;
        });
        assertThat(reader.getStatistics().getSecondLevelCacheHitCount()
                        + reader.getStatistics().getQueryCacheHitCount())
                .isPositive();
    }

    private <T> T read(Function<Session, T> query) {
        try (var session = reader.withOptions().tenantIdentifier(tenant).openSession()) {
            return query.apply(session);
        }
    }

    private void write(Consumer<Session> change) {
        try (var session = writer.withOptions().tenantIdentifier(tenant).openSession()) {
            session.beginTransaction();
            change.accept(session);
            session.getTransaction().commit();
        }
    }

    private void start(String keys, Class<?>... entities) {
        writer = factory(cluster.node(0), keys, entities);
        reader = factory(cluster.node(1), keys, entities);
    }

    private SessionFactory factory(ElastickvNode node, String keys, Class<?>... entities) {
        return factories.start(node, settings -> {
            settings.setProperty("hibernate.cache.use_query_cache", "true")
                    .setProperty("hibernate.cache.keys_factory", keys);
            List.of(entities).forEach(settings::addAnnotatedClass);
        });
    }
}
