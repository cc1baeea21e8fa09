package io.elastickv.libraries;

import static io.elastickv.libraries.RedisCluster.NODES;
import static io.elastickv.libraries.RedisCluster.PATIENCE;
import static io.elastickv.libraries.RedisCluster.concurrently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.RedisSessionRepository;
import org.springframework.session.data.redis.config.annotation.web.http.EnableRedisHttpSession;
import org.springframework.session.data.redis.config.annotation.web.http.EnableRedisIndexedHttpSession;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

/** Tests Spring Session's Redis repositories, with one application on each node. */
@ExtendWith(RedisCluster.Shared.class)
final class SpringSessionIT {
    private final RedisCluster cluster;
    private final List<AnnotationConfigApplicationContext> applications = new ArrayList<>();
    private final Map<Event, Session> events = new ConcurrentHashMap<>();

    private record Event(int node, Class<?> type, String sessionId) {}

    @EnableRedisHttpSession(redisNamespace = "plain")
    static class Plain {}

    @EnableRedisIndexedHttpSession
    static class Indexed {}

    /** Raises Spring's limit of two seconds for subscribing to Redis, which an overloaded machine can exceed. */
    private static final class PatientSubscriptions implements BeanPostProcessor {
        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
            if (bean instanceof RedisMessageListenerContainer container) {
                container.setMaxSubscriptionRegistrationWaitingTime(PATIENCE.toMillis());
            }
            return bean;
        }
    }

    SpringSessionIT(RedisCluster cluster) {
        this.cluster = cluster;
    }

    private <T> List<T> start(Class<?> configuration, Class<T> repositoryType) {
        for (int i = 0; i < NODES; i++) {
            int node = i;
            AnnotationConfigApplicationContext application = new AnnotationConfigApplicationContext();
            applications.add(application);
            application.registerBean(
                    RedisConnectionFactory.class,
                    () -> new LettuceConnectionFactory(RedisCluster.HOST, cluster.port(node)));
            application.getBeanFactory().addBeanPostProcessor(new PatientSubscriptions());
            application.register(configuration);
            application.addApplicationListener(event -> {
                if (event instanceof AbstractSessionEvent about) {
                    events.put(new Event(node, about.getClass(), about.getSessionId()), about.getSession());
                }
            });
            application.refresh();
        }
        return applications.stream().map(each -> each.getBean(repositoryType)).toList();
    }

    @AfterEach
    void stop() {
        applications.forEach(AnnotationConfigApplicationContext::close);
    }

    @Test
    void plainSessionsAreSharedAndSurviveLogin() throws Exception {
        List<RedisSessionRepository> repositories = start(Plain.class, RedisSessionRepository.class);

        List<String> ids =
                concurrently(18, node -> logIn(repositories.get(node), repositories.get((node + 1) % NODES)));
        String id = ids.get(0);
        List<String> names = concurrently(45, node -> addAttribute(repositories.get(node), id));

        Session session = repositories.get(2).findById(id);
        assertThat(session.getAttributeNames()).containsAll(names).hasSize(names.size() + 2);
        repositories.get(1).deleteById(id);
        assertThat((Session) repositories.get(2).findById(id)).isNull();
    }

    @Test
    void indexedSessionsAreFoundByUserAndReportTheirEndToAllNodes() throws Exception {
        List<RedisIndexedSessionRepository> repositories = start(Indexed.class, RedisIndexedSessionRepository.class);
        RedisIndexedSessionRepository first = repositories.get(0);

        List<String> ids =
                concurrently(18, node -> logIn(repositories.get(node), repositories.get((node + 1) % NODES)));
        assertThat(first.findByPrincipalName("alice")).containsOnlyKeys(ids);

        var created = first.createSession();
        first.save(created);
        awaitOnAllNodes(SessionCreatedEvent.class, created.getId());

        first.deleteById(ids.get(0));
        awaitOnAllNodes(SessionDeletedEvent.class, ids.get(0));

        var expiring = first.findById(ids.get(1));
        expiring.setMaxInactiveInterval(Duration.ofSeconds(1));
        first.save(expiring);
        awaitOnAllNodes(SessionExpiredEvent.class, ids.get(1));
        Session expired = events.get(new Event(2, SessionExpiredEvent.class, ids.get(1)));
        assertThat(expired.<String>getAttribute("cart")).isEqualTo("book");
        assertThat(repositories.get(2).findByPrincipalName("alice")).containsOnlyKeys(ids.subList(2, ids.size()));
    }

    private void awaitOnAllNodes(Class<?> type, String sessionId) {
        for (int node = 0; node < NODES; node++) {
            Event event = new Event(node, type, sessionId);
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(events).containsKey(event));
        }
    }

    /** Creates a session on one node and changes the session's ID on another node, as a login does. */
    private static <S extends Session> String logIn(SessionRepository<S> first, SessionRepository<S> second) {
        S anonymous = first.createSession();
        anonymous.setAttribute("cart", "book");
        first.save(anonymous);

        S session = second.findById(anonymous.getId());
        String id = session.changeSessionId();
        session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "alice");
        second.save(session);

        assertThat(first.findById(anonymous.getId())).isNull();
        assertThat(first.findById(id).<String>getAttribute("cart")).isEqualTo("book");
        return id;
    }

    private static <S extends Session> String addAttribute(SessionRepository<S> repository, String id) {
        String name = UUID.randomUUID().toString();
        S session = repository.findById(id);
        session.setAttribute(name, 1);
        repository.save(session);
        return name;
    }
}
