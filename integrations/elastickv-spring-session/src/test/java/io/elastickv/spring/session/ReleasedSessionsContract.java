package io.elastickv.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ReleasedDataContract;
import io.elastickv.embedded.TestEngine;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

/** Tests reading the HTTP sessions that a release stored, and finding them by principal name. */
abstract class ReleasedSessionsContract extends ReleasedDataContract {
    private static final Duration CENTURY = Duration.ofDays(36_500);
    private static final String PRINCIPAL = "user {1}";

    ReleasedSessionsContract(String archive, int subnet) {
        super(archive, TestEngine.BUILT_IN, subnet, 1);
    }

    @Override
    protected void write(ElastickvNode node, Properties notes) {
        ElastickvSessionRepository sessions = new ElastickvSessionRepository(node, "sessions");
        sessions.setDefaultMaxInactiveInterval(CENTURY);
        for (String name : List.of("kept", "deleted")) {
            ElastickvSession session = sessions.createSession();
            session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, PRINCIPAL);
            session.setAttribute("cart", List.of("tea", "milk"));
            sessions.save(session);
            notes.setProperty(name, session.changeSessionId());
            sessions.save(session);
        }
        sessions.deleteById(notes.getProperty("deleted"));
    }

    @Override
    protected void check(ElastickvNode node, Properties notes, Source source) {
        ElastickvSessionRepository sessions = new ElastickvSessionRepository(node, "sessions");
        ElastickvSession session = Objects.requireNonNull(sessions.findById(notes.getProperty("kept")));
        assertThat(session.<List<String>>getAttribute("cart")).containsExactly("tea", "milk");
        assertThat(session.getMaxInactiveInterval()).isEqualTo(CENTURY);
        assertThat(sessions.findById(notes.getProperty("deleted"))).isNull();

        session.setAttribute("visited", true);
        sessions.save(session);
        assertThat(sessions.findByPrincipalName(PRINCIPAL)).containsOnlyKeys(notes.getProperty("kept"));
    }
}
