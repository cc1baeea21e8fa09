package io.elastickv.mappings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.jcache.ElastickvCachingProvider;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.cache.CacheManager;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** Starts session factories that share an in-memory database and their regions. */
final class Factories implements AutoCloseable {
    private final String name = "db" + UUID.randomUUID();
    private final List<SessionFactory> started = new ArrayList<>();

    static CacheManager manager(ElastickvNode node) {
        var properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
        return new ElastickvCachingProvider().getCacheManager(null, null, properties);
    }

    /** Waits for a read that needs no statement. The reads before it must have the expected result too. */
    static void assertCached(SessionFactory factory, Function<Session, Object> read, Object expected) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .atMost(Duration.ofSeconds(40))
                .until(() -> isCached(factory, read, expected));
    }

    static boolean isCached(SessionFactory factory, Function<Session, Object> read, Object expected) {
        factory.getStatistics().clear();
        assertThat(factory.<Object>fromTransaction(read)).isEqualTo(expected);
        return factory.getStatistics().getPrepareStatementCount() == 0;
    }

    /** Starts a factory. The first factory creates the tables. */
    SessionFactory start(ElastickvNode node, Consumer<Configuration> change) {
        var settings = new Configuration()
                .setProperty("hibernate.connection.url", "jdbc:h2:mem:" + name)
                .setProperty("hibernate.connection.pool_size", "100")
                .setProperty("hibernate.hbm2ddl.auto", started.isEmpty() ? "create-only" : "none")
                .setProperty("hibernate.generate_statistics", "true")
                .setProperty("hibernate.session.events.log", "false")
                .setProperty("hibernate.cache.region_prefix", name)
                .setProperty("hibernate.javax.cache.missing_cache_strategy", "create");
        settings.getProperties().put("hibernate.javax.cache.cache_manager", manager(node));
        change.accept(settings);
        started.add(settings.buildSessionFactory());
        return started.get(started.size() - 1);
    }

    /** Changes the database without Hibernate's knowledge. */
    void sql(String statements) {
        try (var connection = DriverManager.getConnection("jdbc:h2:mem:" + name)) {
            connection.createStatement().execute(statements);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        started.forEach(SessionFactory::close);
    }
}
