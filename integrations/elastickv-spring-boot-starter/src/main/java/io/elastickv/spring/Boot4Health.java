package io.elastickv.spring;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Registers the health indicator on Spring Boot 4, which has the health types in a different package. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnProperty(name = "management.health.elastickv.enabled", matchIfMissing = true)
class Boot4Health {

    @Bean
    @ConditionalOnMissingBean(name = "elastickvHealthIndicator")
    HealthIndicator elastickvHealthIndicator(NodeProbes probes) {
        return () -> {
            NodeProbes.Verdict verdict = probes.health();
            return Health.status(verdict.status())
                    .withDetails(verdict.details())
                    .build();
        };
    }
}
