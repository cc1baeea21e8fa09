package io.elastickv.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Codecs;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.Ballast;
import org.junit.jupiter.api.Test;
import org.springframework.session.FindByIndexNameSessionRepository;

class SpringSessionOnFullNodeIT {
    private static final String PRINCIPAL = FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

    @Test
    void attributesAreRemovedButNotAdded() {
        try (var cluster = Ballast.smallCluster(1)) {
            var sessions = new ElastickvSessionRepository(cluster.node(0), "sessions");
            var session = sessions.createSession();
            session.setAttribute(PRINCIPAL, "ann");
            session.setAttribute("cart", "books");
            session.setAttribute("theme", "dark");
            sessions.save(session);
            var concurrent = sessions.findById(session.getId());
            Ballast.fill(cluster);

            // Accessing a session must succeed on a node whose memory is full. Test both ways of recording an access.
            // An access 5 seconds after the stored access time only postpones the session's expiry, which a full node
            // allows. An access after 120 seconds exceeds the one-minute limit for that shortcut and rewrites the
            // session, which a full node allows because the session keeps its size.
            for (int seconds : new int[] {5, 120}) {
                var reader = sessions.findById(session.getId());
                reader.setLastAccessedTime(reader.getCreationTime().plusSeconds(seconds));
                sessions.save(reader);
                assertThat(sessions.findById(session.getId()).getLastAccessedTime())
                        .isEqualTo(reader.getCreationTime().plusSeconds(seconds));
            }

            session.removeAttribute("cart");
            session.setLastAccessedTime(session.getLastAccessedTime().plusSeconds(1));
            sessions.save(session);
            assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(session.getId());

            concurrent.removeAttribute(PRINCIPAL);
            sessions.save(concurrent);
            assertThat(sessions.findById(session.getId()).getAttributeNames()).containsExactly("theme");
            assertThat(cluster.node(0)
                            .map("sessions.index", Codecs.utf8(), Codecs.utf8())
                            .size())
                    .isZero();

            session.setAttribute("cart", "more books");
            assertThatThrownBy(() -> sessions.save(session)).isInstanceOf(OverloadedException.class);
        }
    }

    @Test
    void aSessionAndItsIndexEntryAreDeleted() {
        try (var cluster = Ballast.smallCluster(1)) {
            var sessions = new ElastickvSessionRepository(cluster.node(0), "sessions");
            var session = sessions.createSession();
            session.setAttribute(PRINCIPAL, "ann");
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
