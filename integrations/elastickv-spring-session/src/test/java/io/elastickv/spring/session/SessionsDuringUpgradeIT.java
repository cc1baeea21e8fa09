package io.elastickv.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class SessionsDuringUpgradeIT {
    @Test
    void sessionsWorkBeforeTheClusterSupportsEvents() {
        try (var cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(60))
                .customize((i, builder) -> builder.maxClusterVersion(ClusterVersion.SECOND))
                .startAndAwaitReady()) {
            var sessions = new ElastickvSessionRepository(cluster.node(0), "sessions");
            sessions.setApplicationEventPublisher(event -> {});
            sessions.start();
            var first = sessions.createSession();
            sessions.save(first);
            Instant accessed = first.getCreationTime().plusSeconds(5);
            first.setLastAccessedTime(accessed);
            sessions.save(first);
            var second = sessions.findById(first.getId());
            for (ElastickvSession login : new ElastickvSession[] {first, second}) {
                login.changeSessionId();
                login.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "ann");
                sessions.save(login);
            }

            assertThat(sessions.findById(second.getId()).getLastAccessedTime()).isEqualTo(accessed);
            assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(first.getId(), second.getId());
            sessions.deleteById(first.getId());
            assertThat(sessions.findByPrincipalName("ann")).isEmpty();
            sessions.stop();
        }
    }
}
