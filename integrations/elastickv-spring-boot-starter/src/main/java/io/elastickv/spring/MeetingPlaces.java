package io.elastickv.spring;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.meeting.JdbcMeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.s3.S3MeetingPlace;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.NamedBeanHolder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Finds the meeting place that the application has configured. A node writes to its meeting place while it stops, so
 * Spring must destroy this bean after the node, and the beans that the meeting place uses after this bean.
 */
final class MeetingPlaces implements DisposableBean {
    static final String BEAN_NAME = "elastickvMeetingPlaces";

    private static final String FORMS = "Use jdbc for the application's DataSource, s3://bucket/prefix, or the absolute"
            + " path of a directory that all instances share.";

    private final ConfigurableListableBeanFactory beans;
    private volatile Runnable closer = () -> {};

    MeetingPlaces(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /**
     * Returns the meeting place that the properties describe, or else the application's {@link MeetingPlace} bean.
     *
     * @throws IllegalArgumentException if the configuration is invalid or ambiguous
     */
    Optional<MeetingPlace> find(@Nullable String property, @Nullable String url, @Nullable String clusterName) {
        String location = property == null ? "" : property.strip();
        boolean jdbc = isDatabase(property);
        if (clusterName != null && !jdbc) {
            throw new IllegalArgumentException("cluster-name applies only to meeting-place=jdbc. In a bucket or a"
                    + " directory, give each cluster its own path instead.");
        }
        String ownUrl = url == null ? "" : url.strip();
        if (!ownUrl.isEmpty() && !jdbc) {
            throw new IllegalArgumentException("meeting-place-url applies only to meeting-place=jdbc");
        }
        if (location.isEmpty()) {
            Optional<MeetingPlace> bean = use(MeetingPlace.class);
            if (bean.orElse(null) instanceof MeetingStore.Holder holder && holder.store() instanceof JdbcMeetingPlace) {
                DatabaseInitializers.run(beans);
            }
            return bean;
        }
        if (beans.getBeanNamesForType(MeetingPlace.class).length > 0) {
            throw new IllegalArgumentException(
                    "meeting-place is set, and the application also has a MeetingPlace bean; remove one of them");
        }
        if (jdbc) {
            return Optional.of(database(ownUrl.isEmpty() ? applicationPool() : ownPool(ownUrl), clusterName));
        }
        return Optional.of(StringUtils.startsWithIgnoreCase(location, "s3:") ? bucket(location) : directory(location));
    }

    static boolean isDatabase(@Nullable String property) {
        return property != null && property.strip().equalsIgnoreCase("jdbc");
    }

    private DataSource applicationPool() {
        return use(DataSource.class)
                .orElseThrow(() -> new IllegalArgumentException("meeting-place=jdbc needs a DataSource bean, but the"
                        + " application has none. Add spring-boot-starter-jdbc, and set spring.datasource.url."));
    }

    private DataSource ownPool(String url) {
        DataSource pool = MeetingPlacePool.create(url, beans.getBean(Environment.class), beans.getBeanClassLoader());
        closer = () -> MeetingPlacePool.close(pool);
        return pool;
    }

    private MeetingPlace database(DataSource source, @Nullable String clusterName) {
        DatabaseInitializers.run(beans);
        return clusterName == null ? MeetingPlace.jdbc(source) : MeetingPlace.jdbc(source, clusterName);
    }

    private MeetingPlace bucket(String location) {
        if (!ClassUtils.isPresent("io.elastickv.s3.S3MeetingPlace", beans.getBeanClassLoader())) {
            throw new IllegalArgumentException(
                    "meeting-place is an S3 location. Add the dependency io.elastickv:elastickv-s3.");
        }
        return new Bucket().open(location);
    }

    /**
     * Refuses a relative path, because a misspelled {@code jdbc} would otherwise give each instance its own directory
     * and thus its own cluster. The message omits the value, because a URL can contain a password.
     */
    private static MeetingPlace directory(String location) {
        try {
            Path path = Path.of(location);
            if (path.isAbsolute() || path.startsWith("~") || path.startsWith(".")) {
                return MeetingPlace.directory(path);
            }
        } catch (InvalidPathException expected) {
            // The message below also covers this case.
        }
        throw new IllegalArgumentException("meeting-place has an unknown form. " + FORMS);
    }

    /** Returns the only or primary bean of a type, and makes Spring destroy that bean after this one. */
    private <T> Optional<T> use(Class<T> type) {
        List<String> names = List.of(beans.getBeanNamesForType(type));
        if (names.isEmpty()) {
            return Optional.empty();
        }
        try {
            NamedBeanHolder<T> bean = beans.resolveNamedBean(type);
            beans.registerDependentBean(bean.getBeanName(), BEAN_NAME);
            return Optional.of(bean.getBeanInstance());
        } catch (NoUniqueBeanDefinitionException e) {
            throw new IllegalArgumentException(
                    "the meeting place needs one " + type.getSimpleName() + " bean, but the application has " + names
                            + ". Mark one of them with @Primary.",
                    e);
        }
    }

    @Override
    public void destroy() {
        closer.run();
    }

    /** A separate class, which the JVM loads only if the optional module is present. */
    private final class Bucket {
        MeetingPlace open(String location) {
            URI uri;
            try {
                uri = new URI(location);
            } catch (URISyntaxException e) {
                // The cause is omitted because its message repeats the value.
                throw new IllegalArgumentException("meeting-place is not a valid URI: " + e.getReason()
                        + ". Write s3://bucket/prefix, and define any placeholder.");
            }
            S3MeetingPlace place = S3MeetingPlace.of(uri);
            closer = place::close;
            return place;
        }
    }
}
