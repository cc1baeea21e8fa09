package io.elastickv.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ReleasedDataContract;
import io.elastickv.embedded.TestEngine;
import io.elastickv.jcache.ElastickvCachingProvider;
import io.elastickv.released.Release040RegionsIT.Book;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** Tests that reads and writes are correct with the regions that a release stored for Hibernate 6.6. */
abstract class ReleasedRegionsContract extends ReleasedDataContract {
    private static final List<String> REGIONS =
            List.of("books", "tags", "codes", "default-query-results-region", "default-update-timestamps-region");

    ReleasedRegionsContract(String archive, int subnet) {
        super(archive, TestEngine.BUILT_IN, subnet, 1);
    }

    @Override
    protected void write(ElastickvNode node, Properties notes) {
        try (SessionFactory factory = start(node, "draft")) {
            rename(factory, "released");
            assertReadAndThenCached(factory, "released");
        }
        REGIONS.forEach(region -> notes.setProperty(region, "" + entriesOf(node, region)));
    }

    @Override
    protected void check(ElastickvNode node, Properties notes, Source source) {
        for (String region : REGIONS) {
            assertThat(entriesOf(node, region))
                    .as(region)
                    .isPositive()
                    .isEqualTo(Long.parseLong(notes.getProperty(region)));
        }
    }

    @Override
    protected void keepUsing(ElastickvNode node, Properties notes) {
        try (SessionFactory factory = start(node, "released")) {
            assertReadAndThenCached(factory, "released");
            rename(factory, "upgraded");
            assertReadAndThenCached(factory, "upgraded");
        }
    }

    /** Reads until the cache answers everything. A wrong result fails at once. */
    private static void assertReadAndThenCached(SessionFactory factory, String title) {
        await().atMost(PATIENCE).pollInSameThread().until(() -> {
            factory.getStatistics().clear();
            factory.inTransaction(session -> assertRead(session, title));
            return factory.getStatistics().getPrepareStatementCount() == 0;
        });
    }

    private static void assertRead(Session session, String title) {
        Book book = session.find(Book.class, 1L);
        assertThat(book.title).isEqualTo(title);
        assertThat(book.tags).containsExactly(title);
        assertThat(session.bySimpleNaturalId(Book.class).load("b").title).isEqualTo("unchanged");
        assertThat(session.createQuery("select title from Book order by id", String.class)
                        .setCacheable(true)
                        .getResultList())
                .containsExactly(title, "unchanged");
    }

    private static void rename(SessionFactory factory, String title) {
        factory.inTransaction(session -> {
            Book book = session.find(Book.class, 1L);
            book.tags.remove(book.title);
            book.tags.add(title);
            book.title = title;
        });
    }

    private static long entriesOf(ElastickvNode node, String region) {
        return node.map("jcache|default|" + region, Codecs.bytes(), Codecs.bytes())
                .size();
    }

    /** Starts Hibernate on a new database, whose rows are inserted without the cache's knowledge. */
    private static SessionFactory start(ElastickvNode node, String title) {
        Properties properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
        Configuration settings = new Configuration()
                .addAnnotatedClass(Book.class)
                .setProperty("hibernate.connection.url", "jdbc:h2:mem:" + UUID.randomUUID())
                .setProperty("hibernate.hbm2ddl.auto", "create-only")
                .setProperty("hibernate.generate_statistics", "true")
                .setProperty("hibernate.session.events.log", "false")
                .setProperty("hibernate.cache.region.factory_class", "jcache")
                .setProperty("hibernate.cache.use_query_cache", "true")
                .setProperty("hibernate.javax.cache.missing_cache_strategy", "create");
        var manager = new ElastickvCachingProvider().getCacheManager(null, null, properties);
        settings.getProperties().put("hibernate.javax.cache.cache_manager", manager);
        SessionFactory factory = settings.buildSessionFactory();
        factory.inTransaction(session -> session.doWork(connection -> {
            try (Statement sql = connection.createStatement()) {
                sql.execute("insert into Book (id, code, title) values (1, 'a', '" + title + "')");
                sql.execute("insert into Book (id, code, title) values (2, 'b', 'unchanged')");
                sql.execute("insert into Book_tags (Book_id, tags) values (1, '" + title + "')");
            }
        }));
        return factory;
    }
}
