package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.AbstractApplicationContextRunner;
import org.springframework.util.ClassUtils;

/** Builds application contexts that are cheap, because they share a node and have few auto-configurations. */
final class Applications {
    private Applications() {}

    static ElastickvNode startNode(Path directory) {
        ElastickvNode node = Elastickv.builder()
                .name("shared")
                .port(0)
                .shards(1)
                .storage(StorageEngine.HEAP)
                .requestTimeout(Duration.ofSeconds(60))
                .dataDirectory(directory)
                .start();
        node.awaitReady(Duration.ofSeconds(60));
        return node;
    }

    /** Returns the starter's auto-configurations, and those of Spring Boot 3 or 4 that have the given simple names. */
    static AutoConfigurations autoConfigurations(String... ofBoot) {
        return AutoConfigurations.of(ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name ->
                        name.startsWith("io.elastickv.") || List.of(ofBoot).contains(ClassUtils.getShortName(name)))
                .distinct()
                .map(name -> ClassUtils.resolveClassName(name, null))
                .toArray(Class<?>[]::new));
    }

    static <R extends AbstractApplicationContextRunner<R, ?, ?>> R on(ElastickvNode node, R runner, String... ofBoot) {
        return runner.withBean("node", ElastickvNode.class, () -> node, bean -> bean.setDestroyMethodName(""))
                .withConfiguration(autoConfigurations(ofBoot));
    }
}
