package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.shedlock.ElastickvLockProvider;
import io.elastickv.spring.integration.ElastickvLockRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.PassThruLockRegistry;

class LockAutoConfigurationIT {
    private static ElastickvNode node;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = Applications.startNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static ApplicationContextRunner application() {
        return Applications.on(node, new ApplicationContextRunner());
    }

    @Test
    void bothKindsOfLocksAreTakenInTheCluster() {
        application()
                .withPropertyValues("elastickv.shedlock.map-name=jobs", "elastickv.lock-registry.name=orders")
                .run(context -> {
                    var job = new LockConfiguration(Instant.now(), "report", Duration.ofHours(1), Duration.ZERO);
                    assertThat(context.getBean(LockProvider.class).lock(job)).isPresent();
                    assertThat(node.map("jobs", Codecs.utf8(), Codecs.utf8()).get("report"))
                            .isPresent();

                    Lock lock = context.getBean(LockRegistry.class).obtain("17");
                    lock.lock();
                    try {
                        assertThat(node.admin().locks(Duration.ofSeconds(60)))
                                .anySatisfy(held -> assertThat(held.name()).isEqualTo("orders:17"));
                    } finally {
                        lock.unlock();
                    }
                });
    }

    @Test
    void theBeansBackOff() {
        var own = application()
                .withBean(LockProvider.class, () -> configuration -> Optional.empty())
                .withBean(PassThruLockRegistry.class);
        var disabled = application()
                .withPropertyValues("elastickv.shedlock.enabled=false", "elastickv.lock-registry.enabled=false");
        var withoutNode = application().withPropertyValues("elastickv.enabled=false");
        var withoutLibraries = application()
                .withClassLoader(new FilteredClassLoader("net.javacrumbs", "org.springframework.integration"));
        for (var application : new ApplicationContextRunner[] {own, disabled, withoutNode, withoutLibraries}) {
            application.run(context -> assertThat(context)
                    .doesNotHaveBean(ElastickvLockProvider.class)
                    .doesNotHaveBean(ElastickvLockRegistry.class));
        }
    }
}
