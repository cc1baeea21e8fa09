package io.elastickv.spring;

import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Registers the health indicator on Spring Boot 3. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnProperty(name = "management.health.elastickv.enabled", matchIfMissing = true)
class Boot3Health {

    @Bean
    HealthIndicator elastickvHealthIndicator(NodeProbes probes) {
        return () -> {
            NodeProbes.Verdict verdict = probes.health();
            return Health.status(verdict.status())
                    .withDetails(verdict.details())
                    .build();
        };
    }
}
