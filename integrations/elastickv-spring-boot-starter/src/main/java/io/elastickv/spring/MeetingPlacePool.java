package io.elastickv.spring;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Creates the pool for {@code elastickv.meeting-place-url}. The pool is not a bean, because a second {@code DataSource}
 * bean would turn the auto-configuration of the application's database off.
 */
final class MeetingPlacePool {
    private static final Pattern NAMES_USER = Pattern.compile("(?i)[?&;]user=");

    /**
     * The settings under the names of HikariCP, Tomcat's pool and DBCP. Each pool ignores the other pools' names.
     * Without validation, Tomcat's pool would lend a broken connection forever.
     */
    private static final Map<String, Object> SETTINGS = Map.of(
            "maximum-pool-size", 4,
            "minimum-idle", 0,
            "max-active", 4,
            "max-total", 4,
            "max-idle", 4,
            "min-idle", 0,
            "initial-size", 0,
            "test-on-borrow", true,
            "validation-query-timeout", 5);

    private MeetingPlacePool() {}

    /** Returns a pool that has not connected yet. No message contains the URL, which may contain a password. */
    static DataSource create(String url, Environment environment, @Nullable ClassLoader loader) {
        if (!url.startsWith("jdbc:") || url.contains("${")) {
            throw new IllegalArgumentException("meeting-place-url must be a JDBC URL without unresolved placeholders,"
                    + " such as jdbc:postgresql://host/database");
        }
        if (!ClassUtils.isPresent("org.springframework.boot.jdbc.DataSourceBuilder", loader)
                || DataSourceBuilder.findType(loader) == null) {
            throw new IllegalArgumentException(
                    "meeting-place-url needs a connection pool. Add spring-boot-starter-jdbc.");
        }
        DataSourceBuilder<?> builder = DataSourceBuilder.create(loader).url(url);
        if (!NAMES_USER.matcher(url).find()) {
            builder.username(environment.getProperty("spring.datasource.username"))
                    .password(environment.getProperty("spring.datasource.password"));
        }
        DataSource pool = builder.build();
        new Binder(new MapConfigurationPropertySource(SETTINGS)).bind("", Bindable.ofInstance(pool));
        return pool;
    }

    /** Closes the pool as Spring closes a bean, because Tomcat's pool is not {@link AutoCloseable}. */
    static void close(DataSource pool) {
        Method close = ClassUtils.getMethodIfAvailable(pool.getClass(), "close");
        if (close != null) {
            ReflectionUtils.invokeMethod(close, pool);
        }
    }
}
