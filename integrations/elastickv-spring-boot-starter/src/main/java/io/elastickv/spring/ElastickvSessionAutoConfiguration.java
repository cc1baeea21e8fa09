package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.spring.session.ElastickvSessionRepository;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.session.IndexResolver;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.SessionRepositoryCustomizer;
import org.springframework.session.config.annotation.web.http.SpringHttpSessionConfiguration;

/** Provides the session repository of a servlet application, unless the application has chosen another store. */
@AutoConfiguration(
        after = ElastickvAutoConfiguration.class,
        beforeName = {BootClasses.SESSION_3, BootClasses.SESSION_4})
@ConditionalOnClass({ElastickvSessionRepository.class, SessionRepository.class})
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(ElastickvProperties.class)
final class ElastickvSessionAutoConfiguration {

    static final String REPOSITORY = "elastickvSessionRepository";

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(SessionRepository.class)
    @Conditional(ProviderChoice.ForSessions.class)
    @Import(SpringHttpSessionConfiguration.class)
    static class Repository {
        @Bean(REPOSITORY)
        ElastickvSessionRepository sessionRepository(
                ElastickvNode node,
                ElastickvProperties properties,
                Environment environment,
                ObjectProvider<SessionIdGenerator> ids,
                ObjectProvider<IndexResolver<Session>> indexes,
                ObjectProvider<SessionRepositoryCustomizer<ElastickvSessionRepository>> customizers) {
            var repository =
                    new ElastickvSessionRepository(node, properties.session().mapName());
            repository.setPublishEvents(properties.session().publishEvents());
            repository.setFailOnUnreadableAttributes(properties.session().failOnUnreadableAttributes());
            ids.ifUnique(repository::setSessionIdGenerator);
            indexes.ifUnique(repository::setIndexResolver);
            customizers.orderedStream().forEach(customizer -> customizer.customize(repository));
            return repository;
        }
    }

    /**
     * Applies the configured session timeout to every Elastickv session repository that has no timeout of its own.
     * Repositories that the application declares as beans are included.
     */
    @Bean
    static BeanPostProcessor elastickvSessionTimeout(Environment environment) {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof ElastickvSessionRepository repository) {
                    timeout(environment).ifPresent(repository::setFallbackMaxInactiveInterval);
                }
                return bean;
            }
        };
    }

    /** Returns the configured timeout. As in a servlet container, sessions never expire if the timeout is zero. */
    private static Optional<Duration> timeout(Environment environment) {
        return seconds(environment, "spring.session.timeout")
                .or(() -> seconds(environment, "server.servlet.session.timeout"))
                .map(timeout -> timeout.isZero() ? Duration.ofSeconds(-1) : timeout);
    }

    /** Reads a duration whose unit is seconds unless the value names another unit. */
    static Optional<Duration> seconds(Environment environment, String property) {
        return Optional.ofNullable(environment.getProperty(property))
                .filter(text -> !text.isBlank())
                .map(text -> DurationStyle.detectAndParse(text.strip(), ChronoUnit.SECONDS));
    }
}
