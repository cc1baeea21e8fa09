package io.elastickv.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.embedded.Ballast;
import org.junit.jupiter.api.Test;
import org.springframework.session.FindByIndexNameSessionRepository;

class SpringSessionOnFullNodeIT {
    @Test
    void aSessionAndItsIndexEntryAreDeleted() {
        try (var cluster = Ballast.smallCluster(1)) {
            var sessions = new ElastickvSessionRepository(cluster.node(0), "sessions");
            var session = sessions.createSession();
            session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ann");
            sessions.save(session);
            Ballast.fill(cluster);

            sessions.deleteById(session.getId());

            assertThat(sessions.findById(session.getId())).isNull();
            assertThat(cluster.node(0)
                            .map("sessions.index", Codecs.utf8(), Codecs.utf8())
                            .size())
                    .isZero();
        }
    }
}
