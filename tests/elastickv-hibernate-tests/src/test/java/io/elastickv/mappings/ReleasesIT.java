package io.elastickv.mappings;

import static io.elastickv.mappings.Factories.assertCached;
import static io.elastickv.mappings.Factories.isCached;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.jcache.internal.hibernate.RegionStorage;
import io.elastickv.mappings.Items.Item;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import javax.cache.configuration.MutableConfiguration;
import javax.tools.ToolProvider;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cache.internal.BasicCacheKeyImplementation;
import org.hibernate.cache.internal.CacheKeyImplementation;
import org.hibernate.cache.internal.NaturalIdCacheKey;
import org.hibernate.cache.spi.QueryKey;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs two releases of an application side by side, as in a rollout. */
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReleasesIT {
    private static final String SOURCE = """
            import jakarta.persistence.*;
            import java.util.*;
            import org.hibernate.annotations.Cache;
            import org.hibernate.annotations.CacheConcurrencyStrategy;

            @Entity @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
            public class Customer {
                public enum Size { SMALL, LARGE }
                @Embeddable public static class Address { String door = "door"; String street = "street"; }
                public static class Upper implements AttributeConverter<String, String> {
                    public String convertToDatabaseColumn(String value) { return value.toLowerCase(); }
                    public String convertToEntityAttribute(String value) { return value.toUpperCase(); }
                }
                @Id int id;
                public String city = "Oslo";
                String fax = "fax";
                String name = "name";
                int rating = 1;
                Size size = Size.SMALL;
                Address address = new Address();
                @ElementCollection @OrderBy("street") @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
                List<Address> others = List.of(new Address(), new Address());
                public Customer() { others.get(1).street = "way"; }
                public String toString() {
                    return List.of(city, name, rating, size, address.street, others.get(0).street).toString();
                }
            }
            """;

    private record Release(SessionFactory factory, Class<?> customer) {
        Object read(Session session) {
            return session.find(customer, 0).toString();
        }

        void move(String city) throws Exception {
            try (var session = factory.openSession()) {
                session.beginTransaction();
                customer.getField("city").set(session.find(customer, 0), city);
                session.getTransaction().commit();
            }
        }
    }

    private LocalCluster cluster;

    @BeforeAll
    void start() {
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .requestTimeout(Duration.ofSeconds(30))
                .startAndAwaitReady();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            String door       | transient String door                          | name, 1, SMALL, street, street
            int rating        | double rating                                  | name, 1.0, SMALL, street, street
            String name       | @Convert(converter = Upper.class) String name  | NAME, 1, SMALL, street, street
            String name       | @org.hibernate.annotations.Formula("fax") String name | fax, 1, SMALL, street, street
            READ_WRITE        | NONSTRICT_READ_WRITE                           | name, 1, SMALL, street, street
            """)
    @Tag("extended")
    void furtherChangesAlsoMakeAnotherMapping(String from, String to, String changed, @TempDir Path directory)
            throws Exception {
        eachReleaseReadsItsOwnMappingAndTheOtherReleasesUpdates(from, to, changed, directory);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            String fax        | transient String fax                           | name, 1, SMALL, street, street
            SMALL, LARGE      | LARGE, SMALL                                   | name, 1, LARGE, street, street
            OrderBy("street") | OrderBy("street desc")                         | name, 1, SMALL, street, way
            """)
    void eachReleaseReadsItsOwnMappingAndTheOtherReleasesUpdates(
            String from, String to, String changed, @TempDir Path directory) throws Exception {
        try (var factories = new Factories()) {
            Release first = start(factories, directory.resolve("1"), SOURCE);
            Release second = start(factories, directory.resolve("2"), SOURCE.replace(from, to));
            Object customer = first.customer.getConstructor().newInstance();
            Item unchanged = new Items.ReadWrite();
            first.factory.inTransaction(session -> List.of(customer, unchanged).forEach(session::persist));
            assertCached(first.factory, first::read, "[Oslo, name, 1, SMALL, street, street]");
            assertCached(first.factory, unchanged::read, "old");
            assertThat(isCached(second.factory, unchanged::read, "old")).isTrue();

            assertCached(second.factory, second::read, "[Oslo, " + changed + "]");
            first.move("Bergen");
            assertCached(second.factory, second::read, "[Bergen, " + changed + "]");
            assertCached(first.factory, first::read, "[Bergen, name, 1, SMALL, street, street]");
            second.move("Bodo");
            assertCached(first.factory, first::read, "[Bodo, name, 1, SMALL, street, street]");
        }
    }

    @Test
    void aChangedLoadStatementIsAnotherMapping(@TempDir Path directory) throws Exception {
        String source = SOURCE.replace("@Entity", """
                @Entity @org.hibernate.annotations.SQLSelect(sql =
                "select id, city, fax, lower(name) name, rating, size, door, street from Customer where id = ?")
                """);
        try (var factories = new Factories()) {
            Release first = start(factories, directory.resolve("1"), source);
            Release second = start(factories, directory.resolve("2"), source.replace("lower(", "upper("));
            Object customer = first.customer.getConstructor().newInstance();
            first.factory.inTransaction(session -> session.persist(customer));
            assertCached(first.factory, first::read, "[Oslo, name, 1, SMALL, street, street]");
            assertThat(second.factory.<Object>fromTransaction(second::read))
                    .asString()
                    .contains("NAME");
        }
    }

    @Test
    void keysDependOnNeitherHashCodesNorSharedInstances() throws Exception {
        var day = LocalDate.of(2026, 1, 2);
        assertThat(keys(1, DayOfWeek.MONDAY, day, day))
                .doesNotHaveDuplicates()
                .isEqualTo(keys(2, DayOfWeek.MONDAY, day, day))
                .isEqualTo(keys(1, DayOfWeek.MONDAY, day, LocalDate.of(2026, 1, 2)))
                .doesNotContainAnyElementsOf(keys(1, DayOfWeek.FRIDAY, day, day));
    }

    /** Instances invalidate each other's entries only if all versions of Elastickv and Hibernate use the same keys. */
    @Test
    void keysKeepTheirReleasedForm() {
        Object[] parts = {7L, "seven"};
        assertThat(encode(
                        new BasicCacheKeyImplementation(7L, "Row", 7),
                        new CacheKeyImplementation(parts, "Row", "tenant", 0),
                        new NaturalIdCacheKey(parts, "Row", null, 0)))
                .map(key -> UUID.nameUUIDFromBytes(key.toByteArray()).toString())
                .containsExactly(
                        "61fe46de-7148-3f17-b003-2bc7c9fcf108",
                        "5dcbd14d-dfd1-3168-80a3-5aac851da891",
                        "1426c777-2f6f-3090-aa70-8b67c336d6a0");
    }

    @Test
    void aRegionThatElastickvHasNotReplacedIsRefused() {
        try (var manager = Factories.manager(cluster.node(0))) {
            var cache = manager.createCache("plain", new MutableConfiguration<>());
            assertThatThrownBy(() -> cache.put(new BasicCacheKeyImplementation(7L, "Row", 7), "row"))
                    .hasMessageContaining("META-INF/services");
        }
    }

    private Release start(Factories factories, Path directory, String source) throws Exception {
        Path file = Files.writeString(Files.createDirectories(directory).resolve("Customer.java"), source);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString()))
                .isZero();
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        var loader = new URLClassLoader(new URL[] {directory.toUri().toURL()}, before);
        Thread.currentThread().setContextClassLoader(loader);
        try {
            Class<?> customer = loader.loadClass("Customer");
            return new Release(
                    factories.start(
                            cluster.node(0),
                            settings -> settings.addAnnotatedClass(customer).addAnnotatedClass(Items.ReadWrite.class)),
                    customer);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    private List<Bytes> keys(int hash, DayOfWeek day, LocalDate from, LocalDate to) throws Exception {
        Object[] parts = {day, from, to, null};
        var memento = Class.forName(
                        "org.hibernate.query.internal.QueryParameterBindingsImpl$ParameterBindingsMementoImpl")
                .getDeclaredConstructor(Object[].class, int.class);
        memento.setAccessible(true);
        var parameters = (QueryKey.ParameterBindingsMemento) memento.newInstance(parts, hash);
        return encode(
                new BasicCacheKeyImplementation(day, "Row", hash),
                new BasicCacheKeyImplementation(day.name(), "Row", hash),
                new CacheKeyImplementation(parts, "Row", null, hash),
                new CacheKeyImplementation(parts, "Row", "tenant", hash),
                new NaturalIdCacheKey(parts, "Row", null, hash),
                new QueryKey("select", parameters, 1, null, Set.of()),
                new QueryKey("select", parameters, null, 1, Set.of()));
    }

    private List<Bytes> encode(Object... keys) {
        try (var manager = Factories.manager(cluster.node(0))) {
            var storage =
                    manager.createCache("keys", new MutableConfiguration<>()).unwrap(RegionStorage.class);
            return Stream.of(keys).map(storage::encodeKey).toList();
        }
    }
}
