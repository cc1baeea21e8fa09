package io.elastickv.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Versioned;
import io.elastickv.embedded.LocalCluster;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.mock.web.MockServletContext;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.web.http.SessionEventHttpSessionListenerAdapter;

/** Concurrent logins, the recording of accesses, and session events. */
class SessionLifecycleIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static LocalCluster cluster;
    private static ElastickvNode client;

    private final String map = UUID.randomUUID().toString();
    private final ElastickvSessionRepository a = new ElastickvSessionRepository(cluster.node(0), map);
    private final ElastickvSessionRepository b = new ElastickvSessionRepository(client, map);

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(TIMEOUT)
                .startAndAwaitReady();
        client = cluster.startClient("client");
        client.awaitReady(TIMEOUT);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private ElastickvSession saved(String attribute, String value) {
        var session = a.createSession();
        session.setAttribute(attribute, value);
        a.save(session);
        return session;
    }

    private static String logIn(ElastickvSessionRepository on, ElastickvSession session, String user) {
        String id = session.changeSessionId();
        session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
        on.save(session);
        return id;
    }

    /** Reads the stored value as the previous release does. */
    private Versioned<SessionState> entry(String id) {
        return client.map(map, Codecs.utf8(), new SessionCodec())
                .getVersioned("{" + id + "}")
                .orElseThrow();
    }

    private void access(String id, Instant time) {
        var copy = b.findById(id);
        copy.setLastAccessedTime(time);
        b.save(copy);
    }

    @Test
    void bothAnswersToADoubleLoginAreValidAndShareNothingNew() {
        var first = saved("cart", "tea");
        String guest = first.getId();
        var second = b.findById(guest);
        var bystander = b.findById(guest);
        first.setAttribute("secret", "of the first login");
        String one = logIn(a, first, "ann");
        String two = logIn(b, second, "ann");
        bystander.setAttribute("planted", true);
        b.save(bystander);

        assertThat(a.findByPrincipalName("ann")).containsOnlyKeys(one, two);
        assertThat(a.findById(two).getAttributeNames()).containsOnly("cart", PRINCIPAL_NAME_INDEX_NAME);
        assertThat(a.findById(one).getAttributeNames()).doesNotContain("planted");
        assertThat(a.findById(guest)).isNull();
    }

    @Test
    void aSearchByUserDoesNotNeedTheStoredIndexEntries() {
        String id = logInConcurrently("ann").get(0);
        client.map(map + ".index", Codecs.utf8(), Codecs.utf8()).clear();
        await().untilAsserted(() -> assertThat(a.findByPrincipalName("ann")).containsOnlyKeys(id));
    }

    private List<String> logInConcurrently(String... users) {
        String guest = saved("cart", "tea").getId();
        var requests = Stream.of(users).map(user -> b.findById(guest)).toList();
        return IntStream.range(0, users.length)
                .mapToObj(i -> logIn(b, requests.get(i), users[i]))
                .toList();
    }

    @Test
    void aLogoutEndsAllSessionsOfARepeatedLoginAlsoAfterLaterChanges() {
        String otherDevice = logInConcurrently("ann").get(0);
        for (int kept = 0; kept < 3; kept++) {
            var session = a.findById(logInConcurrently("ann", "ann", "ann").get(kept));
            session.setAttribute("cart", "milk");
            session.changeSessionId();
            a.save(session);
            client.map(map + ".id-changes", Codecs.utf8(), Codecs.utf8()).clear();
            assertThat(a.findByPrincipalName("ann")).hasSize(4);

            b.deleteById(session.getId());

            assertThat(a.findByPrincipalName("ann")).containsOnlyKeys(otherDevice);
            assertThat(client.map(map + ".index", Codecs.utf8(), Codecs.utf8()).size())
                    .isEqualTo(1);
        }
    }

    @Test
    void aLogoutThatKeepsItsSessionEndsTheSiblingsOfTheSameUser() {
        List<String> ids = logInConcurrently("ann", "ann", "bob");
        var session = a.findById(ids.get(1));
        session.removeAttribute(PRINCIPAL_NAME_INDEX_NAME);
        a.save(session);

        assertThat(ids).filteredOn(id -> a.findById(id) == null).containsExactly(ids.get(0));
    }

    @Test
    void aSlowSecondLoginDoesNotUndoALogout() {
        var first = saved("cart", "tea");
        var second = b.findById(first.getId());
        a.deleteById(logIn(a, first, "ann"));
        assertThat(a.findById(logIn(b, second, "ann"))).isNull();
    }

    @Test
    void aSlowIdChangeDoesNotUndoALogoutThatKeepsTheSession() {
        var logout = saved(PRINCIPAL_NAME_INDEX_NAME, "ann");
        logout.setAttribute("role", "admin");
        logout.setAttribute("cart", "tea");
        a.save(logout);
        var slow = b.findById(logout.getId());
        logout.removeAttribute(PRINCIPAL_NAME_INDEX_NAME);
        logout.setAttribute("role", "guest");
        logout.changeSessionId();
        a.save(logout);
        String id = slow.changeSessionId();
        b.save(slow);

        assertThat(a.findById(id).getAttributeNames()).containsOnly("cart");
        assertThat(a.findByPrincipalName("ann")).isEmpty();
    }

    @Test
    void aSlowLoginDoesNotUndoAnExpiry() {
        var first = saved("cart", "tea");
        var second = b.findById(first.getId());
        String one = logIn(a, first, "ann");
        client.map(map, Codecs.utf8(), Codecs.bytes()).expire("{" + one + "}", Expiry.after(Duration.ofMillis(1)));
        await().atMost(TIMEOUT).until(() -> a.findById(one) == null);
        assertThat(a.findById(logIn(b, second, "ann"))).isNull();
    }

    @Test
    void aRequestRenewsAnIdleSessionBeforeTheRequestEnds() {
        var session = saved(PRINCIPAL_NAME_INDEX_NAME, "ann");
        Instant late = session.getCreationTime().plus(Duration.ofMinutes(29));
        var request = b.findById(session.getId());
        request.setAttribute("unsaved", true);
        request.setLastAccessedTime(late);

        assertThat(entry(session.getId()).expiresAt()).contains(late.plus(Duration.ofMinutes(30)));
        assertThat(entry(session.getId()).value().accessed()).isEqualTo(late);
        assertThat(a.findById(session.getId()).getAttributeNames()).doesNotContain("unsaved");
        b.save(request);
        assertThat(a.findById(session.getId()).getAttributeNames()).contains("unsaved");
    }

    @Test
    void readOnlyRequestsKeepTheLatestAccessWithoutRewritingTheSession() {
        var session = saved(PRINCIPAL_NAME_INDEX_NAME, "ann");
        String id = session.getId();
        long version = entry(id).version();
        List<ElastickvSession> requests =
                IntStream.range(0, 24).mapToObj(i -> b.findById(id)).toList();
        IntStream.range(0, 24).parallel().forEach(i -> {
            requests.get(i).setLastAccessedTime(session.getCreationTime().plusSeconds(24 - i));
            b.save(requests.get(i));
        });

        Instant latest = session.getCreationTime().plusSeconds(24);
        assertThat(entry(id).version()).isEqualTo(version);
        assertThat(a.findById(id).getLastAccessedTime()).isEqualTo(latest);
        var index = client.map(map + ".index", Codecs.utf8(), Codecs.utf8());
        String indexKey = index.entries().iterator().next().getKey();
        assertThat(index.getVersioned(indexKey).orElseThrow().expiresAt())
                .isEqualTo(entry(id).expiresAt());

        session.setAttribute("slow", true);
        a.save(session);
        assertThat(a.findById(id).getLastAccessedTime()).isEqualTo(latest);
    }

    @Test
    void aWriterIsNotStarvedByReadOnlyRequests() {
        String id = saved(PRINCIPAL_NAME_INDEX_NAME, "ann").getId();
        AtomicBoolean done = new AtomicBoolean();
        Runnable reader = () -> {
            for (int i = 0; i < 100_000 && !done.get(); i++) {
                access(id, Instant.now());
            }
        };
        var readers = IntStream.range(0, 8)
                .mapToObj(i -> CompletableFuture.runAsync(reader, task -> new Thread(task).start()))
                .toList();
        try {
            for (int i = 0; i < 20; i++) {
                var copy = a.findById(id);
                copy.setAttribute("item" + i, i);
                a.save(copy);
            }
        } finally {
            done.set(true);
        }
        readers.forEach(CompletableFuture::join);
        assertThat(b.findById(id).getAttributeNames()).hasSize(21);
    }

    @Test
    void theAccessTimeThatThePreviousReleaseReadsLagsByAtMostAMinute() {
        var session = saved("cart", "tea");
        for (int seconds = 25; seconds < 300; seconds += 25) {
            Instant time = session.getCreationTime().plusSeconds(seconds);
            access(session.getId(), time);
            assertThat(entry(session.getId()).value().accessed()).isBetween(time.minusSeconds(60), time);
        }
    }

    @Test
    void anExplicitTimeoutWinsOverTheFallback() {
        a.setFallbackMaxInactiveInterval(Duration.ofMinutes(5));
        assertThat(a.createSession().getMaxInactiveInterval()).hasMinutes(5);
        a.setDefaultMaxInactiveInterval(Duration.ofMinutes(7));
        a.setFallbackMaxInactiveInterval(Duration.ofMinutes(6));
        assertThat(a.createSession().getMaxInactiveInterval()).hasMinutes(7);
    }

    @Test
    void everyInstancePublishesEachEventOnceWithTheAttributes() {
        List<String> events = new CopyOnWriteArrayList<>();
        List<String> servletEvents = new CopyOnWriteArrayList<>();
        a.setApplicationEventPublisher(event -> {
            var session = ((AbstractSessionEvent) event).getSession();
            events.add(event.getClass().getSimpleName() + " " + session.getAttribute("cart"));
            if (events.size() == 1) {
                throw new IllegalStateException("A listener that fails must not stop later events.");
            }
        });
        a.start();
        try (var context = new GenericApplicationContext()) {
            context.registerBean(ElastickvSessionRepository.class, () -> b);
            var adapter = new SessionEventHttpSessionListenerAdapter(List.of(recorder(servletEvents)));
            adapter.setServletContext(new MockServletContext());
            context.addApplicationListener(adapter);
            context.refresh();
            await().atMost(TIMEOUT)
                    .until(() -> a.events().isSubscribed() && b.events().isSubscribed());

            var user = saved("cart", "tea");
            logIn(a, user, "ann");
            user.setAttribute("cart", "more tea");
            a.save(user);
            b.deleteById(user.getId());
            a.deleteById(user.getId());
            var idle = saved("cart", "milk");
            // The session is created with a long timeout, so that a slow save cannot arrive after the expiry.
            client.map(map, Codecs.utf8(), Codecs.bytes())
                    .expire("{" + idle.getId() + "}", Expiry.after(Duration.ofMillis(100)));

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(events)
                        .containsExactlyInAnyOrder(
                                "SessionCreatedEvent tea",
                                "SessionDeletedEvent more tea",
                                "SessionCreatedEvent milk",
                                "SessionExpiredEvent milk");
                assertThat(servletEvents)
                        .containsExactlyInAnyOrder(
                                "created tea", "destroyed more tea", "created milk", "destroyed milk");
            });
        } finally {
            a.stop();
        }
        assertThat(b.isRunning()).isFalse();
    }

    private static HttpSessionListener recorder(List<String> events) {
        return new HttpSessionListener() {
            @Override
            public void sessionCreated(HttpSessionEvent event) {
                events.add("created " + event.getSession().getAttribute("cart"));
            }

            @Override
            public void sessionDestroyed(HttpSessionEvent event) {
                events.add("destroyed " + event.getSession().getAttribute("cart"));
            }
        };
    }
}
