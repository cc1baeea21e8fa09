package io.elastickv.jcache.internal.hibernate;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hibernate.Version;
import org.hibernate.boot.Metadata;
import org.hibernate.mapping.Any;
import org.hibernate.mapping.Collection;
import org.hibernate.mapping.Column;
import org.hibernate.mapping.Component;
import org.hibernate.mapping.IdentifierCollection;
import org.hibernate.mapping.IndexedCollection;
import org.hibernate.mapping.PersistentClass;
import org.hibernate.mapping.Property;
import org.hibernate.mapping.Selectable;
import org.hibernate.mapping.SimpleValue;
import org.hibernate.mapping.Table;
import org.hibernate.mapping.Value;
import org.hibernate.type.BasicType;
import org.hibernate.type.CustomType;
import org.hibernate.type.EntityType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Identifies the mapping of each entity hierarchy and collection. Hibernate caches fields by position, and in their
 * converted form, so an entry has a meaning only under the mapping that wrote the entry. Equal mappings have equal
 * digests in every JVM. Thread-safe.
 */
final class MappingDigests {
    /** The role of query results, which depend on all mappings. */
    static final String QUERIES = "";

    private static final Logger LOG = LoggerFactory.getLogger(MappingDigests.class);
    private static final List<String> SETTINGS = List.of(
            "hibernate.cache.use_structured_entries",
            "hibernate.cache.query_cache_layout",
            "hibernate.jdbc.time_zone",
            "hibernate.default_schema",
            "hibernate.default_catalog");

    /** The digest of an unknown mapping, with which a session factory reads only its own entries. */
    private final long unknown = new SecureRandom().nextLong();

    private volatile Map<String, Long> byRole = Map.of();

    /** Returns the digest for the name of a root entity, for the role of a collection, or for {@link #QUERIES}. */
    long of(String role) {
        return byRole.getOrDefault(role, unknown);
    }

    void compute(Metadata metadata, Map<String, Object> settings) {
        try {
            Map<String, Long> digests = new TreeMap<>();
            for (PersistentClass entity : metadata.getEntityBindings()) {
                // The sum does not depend on the order of the subclasses.
                digests.merge(
                        entity.getRootClass().getEntityName(),
                        new Description(metadata, settings).entity(entity).digest(),
                        Long::sum);
            }
            for (Collection collection : metadata.getCollectionBindings()) {
                digests.put(
                        collection.getRole(),
                        new Description(metadata, settings)
                                .collection(collection)
                                .digest());
            }
            digests.put(
                    QUERIES, new Description(metadata, settings).add(digests).digest());
            byRole = Map.copyOf(digests);
        } catch (LinkageError | RuntimeException e) {
            LOG.warn(
                    "Cannot read the mapping of Hibernate {}, so this instance uses only the cache entries that"
                            + " it has written itself.",
                    Version.getVersionString(),
                    e);
        }
    }

    /** The text of everything that decides which value Hibernate caches for a given row. */
    private static final class Description {
        private final Metadata metadata;
        private final StringBuilder text = new StringBuilder();
        private final Set<Class<?>> described = new HashSet<>();

        Description(Metadata metadata, Map<String, Object> settings) {
            this.metadata = metadata;
            add(Version.getVersionString());
            SETTINGS.forEach(name -> add(settings.get(name)));
        }

        long digest() {
            UUID digest = UUID.nameUUIDFromBytes(text.toString().getBytes(UTF_8));
            return digest.getMostSignificantBits() ^ digest.getLeastSignificantBits();
        }

        Description entity(PersistentClass entity) {
            add(
                    entity.getEntityName(),
                    entity.getDiscriminatorValue(),
                    sqlOf(entity.getLoaderName()),
                    entity.getRootClass().isLazyPropertiesCacheable(),
                    entity.isVersioned() ? entity.getVersion().getName() : null);
            addIfSupported(() -> entity.getQueryCacheLayout());
            rows(entity);
            entity.getPropertyClosure().forEach(this::property);
            return this;
        }

        Description collection(Collection collection) {
            add(
                    collection.getRole(),
                    collection.getClass().getName(),
                    collection.getTypeName(),
                    sqlOf(collection.getLoaderName()),
                    collection.getWhere(),
                    collection.getManyToManyWhere(),
                    collection.getOrderBy(),
                    collection.getManyToManyOrdering(),
                    collection.getReferencedPropertyName());
            addIfSupported(() -> collection.getQueryCacheLayout());
            addIfSupported(() -> collection.getSoftDeleteColumn());
            value(collection.getKey());
            value(collection.getElement());
            if (collection instanceof IndexedCollection indexed) {
                value(indexed.getIndex());
            } else if (collection instanceof IdentifierCollection identified) {
                value(identified.getIdentifier());
            }
            return this;
        }

        /** Describes which rows belong to an entity, and their IDs. */
        private void rows(PersistentClass entity) {
            add(entity.getWhere());
            addIfSupported(() -> entity.getRootClass().getSoftDeleteColumn());
            table(entity.getTable());
            value(entity.getIdentifier());
        }

        private void property(Property property) {
            add(property.getName(), property.isLazy());
            value(property.getValue());
        }

        private void value(Value value) {
            // The names of Hibernate's types can contain a counter, and are therefore not used.
            Type type = value.getType();
            add(type.getClass().getName());
            if (value instanceof Collection) {
                return; // An entity's entry holds only the key of the collection.
            }
            table(value.getTable());
            for (Selectable selectable : value.getSelectables()) {
                add(selectable.getText(), selectable instanceof Column column ? column.getCustomRead() : null);
            }
            if (value instanceof Component embeddable) {
                add(embeddable.getComponentClassName(), embeddable.getTypeName(), embeddable.getPropertySpan());
                embeddable.getProperties().forEach(this::property);
            } else if (value instanceof Any any) {
                texts(any.getMetaValues());
            } else if (type instanceof EntityType association) {
                add(association.getAssociatedEntityName(), association.getRHSUniqueKeyPropertyName());
                rows(metadata.getEntityBinding(association.getAssociatedEntityName()));
            } else if (type instanceof BasicType<?> basic) {
                add(
                        basic.getJdbcType().getDefaultSqlTypeCode(),
                        basic instanceof CustomType<?> custom
                                ? custom.getUserType().getClass().getName()
                                : null);
                javaType(basic.getJavaTypeDescriptor().getJavaType());
                if (basic instanceof CustomType && value instanceof SimpleValue simple) {
                    texts(simple.getTypeParameters());
                }
                if (value instanceof SimpleValue simple && simple.getJpaAttributeConverterDescriptor() != null) {
                    add(simple.getJpaAttributeConverterDescriptor()
                            .getAttributeConverterClass()
                            .getName());
                }
            }
        }

        private @Nullable String sqlOf(@Nullable String loader) {
            var query = loader == null ? null : metadata.getNamedNativeQueryMapping(loader);
            return query == null ? loader : query.getSqlQueryString();
        }

        /** Adds the entries whose values are strings. The text of other objects can differ between JVMs. */
        private void texts(@Nullable Map<?, ?> entries) {
            if (entries != null) {
                add(entries.entrySet().stream()
                        .filter(entry -> entry.getValue() instanceof String)
                        .map(Object::toString)
                        .sorted()
                        .toList());
            }
        }

        private void table(@Nullable Table table) {
            if (table != null) {
                add(table.getCatalog(), table.getSchema(), table.getName(), table.getSubselect());
            }
        }

        /** Describes the application's value classes too, because deserialization would leave a new field empty. */
        private void javaType(java.lang.reflect.Type type) {
            if (type instanceof ParameterizedType generic) {
                javaType(generic.getRawType());
                Stream.of(generic.getActualTypeArguments()).forEach(this::javaType);
            } else if (type instanceof Class<?> plain) {
                add(plain.getName());
                if (plain.isArray()) {
                    javaType(plain.getComponentType());
                } else if (plain.isEnum()) {
                    Stream.of(plain.getEnumConstants()).forEach(constant -> add(((Enum<?>) constant).name()));
                } else if (!plain.getName().startsWith("java") && described.add(plain)) {
                    Stream.of(plain.getDeclaredFields())
                            .filter(field -> !Modifier.isStatic(field.getModifiers())
                                    && !Modifier.isTransient(field.getModifiers()))
                            .sorted(Comparator.comparing(Field::getName))
                            .forEach(field -> add(field.getName()).javaType(field.getGenericType()));
                    Optional.ofNullable(plain.getGenericSuperclass()).ifPresent(this::javaType);
                }
            }
        }

        /** Adds a feature that older versions of Hibernate lack. A method reference would fail before this call. */
        private void addIfSupported(Supplier<@Nullable Object> feature) {
            try {
                add(feature.get());
            } catch (NoSuchMethodError e) {
                add("unsupported");
            }
        }

        Description add(@Nullable Object... parts) {
            for (Object part : parts) {
                text.append(part).append('\0');
            }
            return this;
        }
    }
}
