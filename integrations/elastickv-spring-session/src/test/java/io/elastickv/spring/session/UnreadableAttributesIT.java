package io.elastickv.spring.session;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.session.events.SessionDeletedEvent;

/** Runs an old and a new version of an application side by side. The new version cannot read the class Login. */
class UnreadableAttributesIT {
    private static LocalCluster cluster;

    private final String map = UUID.randomUUID().toString();
    private final ElastickvSessionRepository old = new ElastickvSessionRepository(cluster.node(0), map);
    private final Logger logger = (Logger) LoggerFactory.getLogger(ElastickvSessionRepository.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    static final class Login implements Serializable {
        private static final long serialVersionUID = 0x5555555555555555L;

        private final String user;

        Login(String user) {
            this.user = user;
        }

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            if (user.equals("SECRET")) {
                throw new IllegalStateException("invalid user " + user);
            }
        }
    }

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void captureLog() {
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(log);
    }

    /** Returns the repository of the new version, whose codec passes each serialized Login through {@code change}. */
    private ElastickvSessionRepository deploy(UnaryOperator<String> change) {
        return new ElastickvSessionRepository(
                cluster.node(0),
                map,
                Codecs.of("Serializable", new SerializingConverter().andThen(Bytes::copyOf)::convert, bytes -> {
                    String stored = new String(bytes.toByteArray(), ISO_8859_1);
                    String seen = stored.contains("Login") ? change.apply(stored) : stored;
                    return new DeserializingConverter().convert(seen.getBytes(ISO_8859_1));
                }));
    }

    private String login() {
        ElastickvSession session = old.createSession();
        session.setAttribute("login", new Login("secret"));
        session.setAttribute("theme", "dark");
        old.save(session);
        return session.getId();
    }

    private static String withOtherVersion(String stored) {
        return stored.replace("UUUUUUUU", "UUUUUUUV");
    }

    private static Arguments change(UnaryOperator<String> change, String type, String cause) {
        return Arguments.of(change, type, cause);
    }

    static Stream<Arguments> changes() {
        return Stream.of(
                change(UnreadableAttributesIT::withOtherVersion, "IT$Login", "serialVersionUID = "),
                change(stored -> stored.replace("Login", "Logon"), "IT$Logon", "ClassNotFoundException"),
                change(stored -> stored.replace("secret", "SECRET"), "IT$Login", "IllegalStateException"),
                change(
                        stored -> {
                            throw new NoClassDefFoundError("shop/Role");
                        },
                        "shop.Role",
                        "NoClassDefFoundError"),
                change(
                        stored -> {
                            throw new IllegalArgumentException("Could not resolve type id 'shop.User' in [\"secret\"]");
                        },
                        "shop.User",
                        "IllegalArgumentException"));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void theAttributeIsAbsentAndIsReportedOnce(UnaryOperator<String> change, String type, String cause) {
        ElastickvSessionRepository updated = deploy(change);
        for (int user = 0; user < 3; user++) {
            String id = login();
            assertThat(updated.findById(id).<Object>getAttribute("login")).isNull();
            assertThat(updated.findById(id).getAttributeNames()).containsExactly("theme");
        }
        assertThat(log.list).singleElement().satisfies(event -> {
            assertThat(event.toString()).contains("WARN", type + ")", cause).doesNotContainIgnoringCase("secret");
            assertThat(event.getThrowableProxy()).isNull();
        });
    }

    @Test
    void oldInstancesKeepTheAttributeAndItsIndexUntilTheApplicationRemovesIt() {
        ElastickvSessionRepository updated = deploy(UnreadableAttributesIT::withOtherVersion);
        for (ElastickvSessionRepository each : List.of(old, updated)) {
            each.setIndexResolver(session ->
                    session.getAttribute("login") instanceof Login login ? Map.of("user", login.user) : Map.of());
        }
        ElastickvSession session = updated.findById(login());
        assertThat(session.<Object>getAttribute("login")).isNull();
        session.setAttribute("theme", "light");
        String id = session.changeSessionId();
        updated.save(session);
        assertThat(old.findById(id).<Login>getAttribute("login").user).isEqualTo("secret");
        assertThat(updated.findByIndexNameAndIndexValue("user", "secret")).containsOnlyKeys(id);

        session.removeAttribute("login");
        updated.save(session);
        assertThat(old.findById(id).getAttributeNames()).containsExactly("theme");
        assertThat(old.findByIndexNameAndIndexValue("user", "secret")).isEmpty();

        session = updated.findById(login());
        assertThat(session.getAttributeNames()).doesNotContain("login");
        session.setAttribute("login", "replaced");
        updated.save(session);
        assertThat(session.getAttributeNames()).contains("login");
        assertThat(updated.findById(session.getId()).<String>getAttribute("login"))
                .isEqualTo("replaced");
    }

    @Test
    void aListenerReadsTheOtherAttributesOfAnEndedSession() {
        ElastickvSessionRepository updated = deploy(UnreadableAttributesIT::withOtherVersion);
        List<Object> values = new CopyOnWriteArrayList<>();
        updated.setApplicationEventPublisher(event -> {
            if (event instanceof SessionDeletedEvent deleted) {
                var session = deleted.getSession();
                session.getAttributeNames().forEach(name -> values.add(session.getAttribute(name)));
            }
        });
        updated.start();
        try {
            await().atMost(Duration.ofSeconds(60)).until(updated.events()::isSubscribed);
            old.deleteById(login());
            await().atMost(Duration.ofSeconds(60)).until(() -> !values.isEmpty());
            assertThat(values).containsExactly("dark");
        } finally {
            updated.stop();
        }
    }

    @Test
    void aLackOfMemoryIsNotTakenForAChangedClass() {
        ElastickvSession session = deploy(stored -> {
                    throw new IllegalStateException(new OutOfMemoryError());
                })
                .findById(login());
        assertThatThrownBy(() -> session.getAttribute("login")).isInstanceOf(OutOfMemoryError.class);
    }

    @Test
    void anOutageOfAServiceThatTheCodecNeedsLogsNobodyOut() {
        ElastickvSession session = deploy(stored -> {
                    throw new UncheckedIOException(new ConnectException());
                })
                .findById(login());
        assertThatThrownBy(() -> session.getAttribute("login"))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("ConnectException");
    }

    @Test
    void anotherCauseForTheSameClassIsReportedToo() {
        AtomicReference<UnaryOperator<String>> change = new AtomicReference<>(UnreadableAttributesIT::withOtherVersion);
        ElastickvSessionRepository updated = deploy(stored -> change.get().apply(stored));
        assertThat(updated.findById(login()).<Object>getAttribute("login")).isNull();
        change.set(stored -> stored.replace("secret", "SECRET"));
        assertThat(updated.findById(login()).<Object>getAttribute("login")).isNull();
        assertThat(log.list).hasSize(2);
    }
}
