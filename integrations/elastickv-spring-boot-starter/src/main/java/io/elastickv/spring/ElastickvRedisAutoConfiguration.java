package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.redis.RedisAdapter;
import java.util.Objects;
import java.util.Optional;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Opens the Redis port if the application asks for it. The dependency alone never opens a port. */
@AutoConfiguration(after = ElastickvAutoConfiguration.class)
@ConditionalOnBean(ElastickvProperties.class)
@ConditionalOnProperty("elastickv.redis.enabled")
final class ElastickvRedisAutoConfiguration {
    private static final int DEFAULT_PORT = 6379;

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(RedisAdapter.class)
    @Conditional(NotTraining.class)
    static class Port {
        @Bean
        @Lazy(false)
        @ConditionalOnMissingBean
        RedisAdapter elastickvRedisAdapter(ElastickvNode node, ElastickvProperties all, Environment environment) {
            RedisProperties properties = all.redis();
            try {
                RedisAdapter.Builder builder = RedisAdapter.builder(node)
                        .bind(properties.host(), port(properties, environment))
                        .mode(RedisAdapter.Mode.valueOf(properties.mode().name()));
                Optional.ofNullable(properties.advertisedHost()).ifPresent(builder::advertisedHost);
                Optional.ofNullable(properties.advertisedPort()).ifPresent(builder::advertisedPort);
                Optional.ofNullable(properties.password()).ifPresent(builder::password);
                Optional.ofNullable(properties.maxmemoryPolicy()).ifPresent(builder::maxmemoryPolicy);
                return builder.start();
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("check the properties elastickv.redis.*: " + e.getMessage(), e);
            }
        }

        /** Gives a test a free port unless the test names one, because Spring keeps several test contexts open. */
        private static int port(RedisProperties properties, Environment environment) {
            if (!TestDetection.isTest(environment)) {
                return Objects.requireNonNullElse(properties.port(), DEFAULT_PORT);
            }
            return TestDetection.isInherited(environment, "elastickv.redis.port")
                    ? 0
                    : Objects.requireNonNullElse(properties.port(), 0);
        }
    }

    @Bean
    @Lazy(false)
    @ConditionalOnMissingClass("io.elastickv.redis.RedisAdapter")
    @SuppressWarnings("DoNotCallSuggester") // Spring calls this method, so that the startup fails.
    Object elastickvMissingRedisAdapter() {
        throw new IllegalStateException("elastickv.redis.enabled is true, but the Redis adapter is not on the class"
                + " path. Add the dependency io.elastickv:elastickv-redis-adapter.");
    }

    /** Matches except in a training run, which must open no port. */
    static final class NotTraining implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !NodeLauncher.isTrainingRun();
        }
    }
}
