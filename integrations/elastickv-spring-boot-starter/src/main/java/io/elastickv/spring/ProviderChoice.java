package io.elastickv.spring;

import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/**
 * A Spring condition that decides whether Elastickv provides a feature, such as caching. If the feature's
 * {@code enabled} property is set, the property decides. Without the property, the condition matches unless the
 * application has chosen another provider.
 */
abstract class ProviderChoice extends SpringBootCondition {
    private static final String JCACHE_PROVIDER = "javax.cache.spi.CachingProvider";

    private final String property;

    private ProviderChoice(String property) {
        this.property = property;
    }

    /**
     * Returns the name of a property or class that shows that the application has chosen another provider. The result
     * is empty if there is no such sign.
     */
    abstract Optional<String> otherChoice(ConditionContext context);

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        Boolean enabled = context.getEnvironment().getProperty(property, Boolean.class);
        if (enabled != null) {
            return new ConditionOutcome(enabled, property + " is " + enabled);
        }
        return otherChoice(context)
                .map(choice -> ConditionOutcome.noMatch("the application chose another provider with " + choice))
                .orElseGet(() -> ConditionOutcome.match("the application chose no other provider"));
    }

    private static boolean isSet(Environment environment, String propertyOrPrefix) {
        ConfigurationPropertyName name = ConfigurationPropertyName.of(propertyOrPrefix);
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source.getConfigurationProperty(name) != null
                    || source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
                return true;
            }
        }
        return false;
    }

    private static Optional<String> otherJCacheProvider(@Nullable ClassLoader loader) {
        if (!ClassUtils.isPresent(JCACHE_PROVIDER, loader)) {
            return Optional.empty();
        }
        return ServiceLoader.load(ClassUtils.resolveClassName(JCACHE_PROVIDER, loader), loader).stream()
                .map(provider -> provider.type().getName())
                .filter(name -> !name.startsWith("io.elastickv."))
                .findFirst();
    }

    /** The choice of a provider for Spring's cache abstraction. */
    static final class ForCaches extends ProviderChoice {
        ForCaches() {
            super("elastickv.cache.enabled");
        }

        @Override
        Optional<String> otherChoice(ConditionContext context) {
            return otherChoice(context.getEnvironment(), context.getClassLoader());
        }

        static Optional<String> otherChoice(Environment environment, @Nullable ClassLoader loader) {
            return Stream.of("type", "jcache", "caffeine", "redis", "couchbase", "infinispan")
                    .map(name -> "spring.cache." + name)
                    .filter(name -> isSet(environment, name))
                    .findFirst()
                    .or(() -> otherJCacheProvider(loader));
        }
    }

    /** The choice of a JCache provider. */
    static final class ForJCache extends ProviderChoice {
        ForJCache() {
            super("elastickv.jcache.enabled");
        }

        @Override
        Optional<String> otherChoice(ConditionContext context) {
            String provider = context.getEnvironment().getProperty("spring.cache.jcache.provider");
            return provider == null
                    ? otherJCacheProvider(context.getClassLoader())
                    : Optional.of(provider).filter(name -> !name.startsWith("io.elastickv."));
        }
    }

    /** The choice of a store for Spring Session. */
    static final class ForSessions extends ProviderChoice {
        ForSessions() {
            super("elastickv.session.enabled");
        }

        @Override
        Optional<String> otherChoice(ConditionContext context) {
            return Stream.of(
                            "org.springframework.session.data.redis.RedisSessionRepository",
                            "org.springframework.session.jdbc.JdbcIndexedSessionRepository",
                            "org.springframework.session.data.mongo.MongoIndexedSessionRepository",
                            "org.springframework.session.hazelcast.HazelcastIndexedSessionRepository",
                            "org.mongodb.spring.session.MongoIndexedSessionRepository",
                            "com.hazelcast.spring.session.HazelcastIndexedSessionRepository")
                    .filter(name -> ClassUtils.isPresent(name, context.getClassLoader()))
                    .findFirst();
        }
    }
}
