package io.elastickv.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Runs the application's migrations before the node creates its tables. Flyway refuses to migrate a schema that has
 * tables but no history.
 *
 * <p>Spring Boot's {@code DependsOnDatabaseInitialization} would fail an application whose migrations use the node, and
 * would also delay a node that has no meeting place in the database.
 */
final class DatabaseInitializers {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseInitializers.class);

    private static final List<String> MIGRATIONS = List.of(
            "org.flywaydb.core.Flyway",
            "org.springframework.boot.autoconfigure.flyway.FlywayMigrationInitializer",
            "org.springframework.boot.flyway.autoconfigure.FlywayMigrationInitializer",
            "liquibase.integration.spring.SpringLiquibase");

    private static final String SCRIPTS = "org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer";

    private DatabaseInitializers() {}

    /** Runs the migrations, unless the node's tables exist already and the order therefore does not matter. */
    static void run(ConfigurableListableBeanFactory beans) {
        // Deferred scripts run after Hibernate has started, and Hibernate may need the node for its cache.
        boolean deferred = beans.getBean(Environment.class)
                .getProperty("spring.jpa.defer-datasource-initialization", Boolean.class, false);
        ClassLoader loader = beans.getBeanClassLoader();
        List<String> names = Stream.concat(MIGRATIONS.stream(), deferred ? Stream.empty() : Stream.of(SCRIPTS))
                .filter(type -> ClassUtils.isPresent(type, loader))
                .map(type -> ClassUtils.resolveClassName(type, loader))
                .flatMap(type -> Stream.of(beans.getBeanNamesForType(type, false, false)))
                .toList();
        if (!names.isEmpty()
                && !hasTables(beans.getBeanProvider(DataSource.class).getIfUnique())) {
            names.forEach(name -> create(beans, name));
        }
    }

    private static boolean hasTables(@Nullable DataSource source) {
        if (source == null) {
            return false;
        }
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            return statement.execute("SELECT 1 FROM elastickv_records WHERE 1 = 0");
        } catch (SQLException e) {
            return false; // If the database is unavailable, the migrations report that.
        }
    }

    private static void create(ConfigurableListableBeanFactory beans, String name) {
        try {
            if (!beans.isCurrentlyInCreation(name)) {
                beans.getBean(name);
            }
        } catch (BeanCreationException e) {
            if (!isCycleWhileWiring(e)) {
                throw e;
            }
            LOG.debug("The bean {} needs the Elastickv node, so the node starts first.", name, e);
        }
    }

    /** Any other exception in the chain of causes means that a migration has begun, and may be incomplete. */
    private static boolean isCycleWhileWiring(@Nullable Throwable failure) {
        return failure instanceof BeanCurrentlyInCreationException
                || (failure instanceof BeansException && isCycleWhileWiring(failure.getCause()));
    }
}
