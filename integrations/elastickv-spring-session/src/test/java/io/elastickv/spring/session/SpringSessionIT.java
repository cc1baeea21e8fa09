package io.elastickv.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.web.http.SessionRepositoryFilter;

class SpringSessionIT {
    private static final String PRINCIPAL = FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

    private static LocalCluster cluster;
    private static List<ElastickvNode> nodes;

    @BeforeAll
    static void start() {
        // These tests move the clock forward. Use a one-node cluster, because such a cluster immediately accepts a
        // clock jump of less than a minute.
        cluster = LocalCluster.builder().nodes(1).shards(2).startAndAwaitReady();
        nodes = List.of(cluster.node(0), cluster.startClient("client"));
        nodes.get(1).awaitReady(Duration.ofSeconds(20));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private final String map = UUID.randomUUID().toString();
    private final ElastickvSessionRepository a = new ElastickvSessionRepository(nodes.get(0), map);
    private final ElastickvSessionRepository b = new ElastickvSessionRepository(nodes.get(1), map);

    private ElastickvSession login(String user) {
        var session = a.createSession();
        session.setAttribute(PRINCIPAL, user);
        a.save(session);
        return session;
    }

    private long entries() {
        return Stream.of(map, map + ".index")
                .mapToLong(name ->
                        nodes.get(1).map(name, Codecs.utf8(), Codecs.bytes()).size())
                .sum();
    }

    private static Cookie request(ElastickvSessionRepository on, Cookie cookie, Consumer<HttpServletRequest> servlet)
            throws Exception {
        var request = new MockHttpServletRequest();
        var response = new MockHttpServletResponse();
        if (cookie != null) {
            request.setCookies(cookie);
        }
        new SessionRepositoryFilter<>(on)
                .doFilter(request, response, (in, out) -> servlet.accept((HttpServletRequest) in));
        return response.getCookie("SESSION");
    }

    @Test
    void aBrowserLogsInAndOutOverTwoNodes() throws Exception {
        Cookie guest = request(a, null, http -> http.getSession().setAttribute("cart", List.of("tea")));
        Cookie user = request(b, guest, http -> {
            http.changeSessionId();
            http.getSession().setAttribute(PRINCIPAL, "ann");
        });
        request(a, guest, http -> assertThat(http.getSession(false)).isNull());
        request(
                a,
                user,
                http -> assertThat(http.getSession().getAttribute("cart")).isEqualTo(List.of("tea")));
        assertThat(a.findByPrincipalName("ann")).hasSize(1);
        request(b, user, http -> http.getSession().invalidate());
        assertThat(entries()).isZero();
    }

    @Test
    void concurrentRequestsKeepEachOthersAttributes() {
        String id = login("ann").getId();
        List<Runnable> saves = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            var repository = i % 2 == 0 ? a : b;
            var copy = repository.findById(id);
            copy.setAttribute("a" + i, i);
            saves.add(() -> repository.save(copy));
        }
        saves.stream()
                .map(save -> CompletableFuture.runAsync(save, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(b.findById(id).getAttributeNames()).hasSize(9);
    }

    @Test
    void aSlowRequestTakesNothingBack() {
        var slow = login("ann");
        var fast = b.findById(slow.getId());
        fast.removeAttribute(PRINCIPAL);
        fast.setMaxInactiveInterval(Duration.ofSeconds(-1));
        fast.setLastAccessedTime(slow.getCreationTime().plusSeconds(5));
        b.save(fast);
        slow.setAttribute("x", 1);
        a.save(slow);
        var found = b.findById(slow.getId());
        assertThat(found.getAttributeNames()).containsExactly("x");
        assertThat(found.getLastAccessedTime()).isEqualTo(fast.getLastAccessedTime());
        assertThat(found.getMaxInactiveInterval()).isNegative();
        b.deleteById(slow.getId());
        slow.changeSessionId();
        a.save(slow);
        assertThat(entries()).isZero();
    }

    @Test
    void theIndexFollowsIdAndPrincipal() {
        login("ann:{x}");
        var session = login("ann");
        String id = session.changeSessionId();
        a.save(session);
        assertThat(b.findByPrincipalName("ann")).containsOnlyKeys(id);
        session.setAttribute(PRINCIPAL, "bob");
        a.save(session);
        assertThat(b.findByPrincipalName("ann")).isEmpty();
        assertThat(b.findByPrincipalName("bob")).containsOnlyKeys(id);
        assertThat(entries()).isEqualTo(4);
    }

    @Test
    void onlyUnusedSessionsExpireAndLeaveNothing() {
        a.setDefaultMaxInactiveInterval(Duration.ofSeconds(55));
        var idle = login("ann");
        var used = login("ann");
        used.setLastAccessedTime(Instant.now().plusSeconds(50));
        a.save(used);
        cluster.advanceClocks(Duration.ofSeconds(56));
        assertThat(b.findById(idle.getId())).isNull();
        assertThat(b.findByPrincipalName("ann")).containsOnlyKeys(used.getId());
        await().until(() -> entries() == 2);
    }

    @Test
    void aSessionOfAnotherCodecIsUnreadableButCanBeDeleted() {
        var text = new ElastickvSessionRepository(
                nodes.get(1), map, Codecs.of("text", value -> Bytes.utf8((String) value), Bytes::toUtf8));
        var session = text.createSession();
        session.setAttribute(PRINCIPAL, "secret");
        text.save(session);
        assertThat(a.findById(session.getId()).<Object>getAttribute(PRINCIPAL)).isNull();
        a.setFailOnUnreadableAttributes(true);
        assertThatThrownBy(() -> a.findById(session.getId()).getAttribute(PRINCIPAL))
                .isInstanceOf(CodecException.class)
                .hasMessageNotContaining("secret");
        a.deleteById(session.getId());
        assertThat(entries()).isZero();
    }

    @Test
    void theStoredFormStays() {
        var state = new SessionState(
                Instant.ofEpochMilli(2),
                Instant.ofEpochMilli(3),
                Duration.ofMillis(4),
                Map.of("a", Bytes.utf8("b")),
                Map.of());
        Bytes bytes = new SessionCodec().encode(state);
        assertThat(bytes.toByteArray())
                .asHexString()
                .isEqualTo(
                        "01000000000000000200000000000000030000000000000004" + "000000010000000161000000016200000000");
        assertThat(new SessionCodec().decode(bytes)).isEqualTo(state);
    }
}
