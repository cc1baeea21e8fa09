package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.spring.session.ElastickvSessionRepository;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.Opcodes;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.web.servlet.DelegatingFilterProxyRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;

class SessionAutoConfigurationIT {
    private static final String BOOT = "SessionAutoConfiguration";
    private static final String[] COOKIE = {
        "server.servlet.session.cookie.name=CART",
        "server.servlet.session.cookie.secure=true",
        "server.servlet.session.cookie.same-site=strict",
        "server.servlet.session.cookie.http-only=false",
        "server.servlet.session.cookie.domain=shop.example",
        "server.servlet.session.cookie.path=/shop",
        "server.servlet.session.cookie.max-age=90",
        "server.servlet.session.cookie.partitioned=true"
    };

    private static ElastickvNode node;

    @EnableSpringHttpSession
    static class OwnRepository {
        @Bean
        ElastickvSessionRepository sessions(ElastickvNode node) {
            return new ElastickvSessionRepository(node, "own");
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = Applications.startNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static WebApplicationContextRunner application(String... ofBoot) {
        return Applications.on(node, new WebApplicationContextRunner(), ofBoot);
    }

    private static String cookieOfNewSession(ApplicationContext context) throws Exception {
        var response = new MockHttpServletResponse();
        context.getBean("springSessionRepositoryFilter", Filter.class)
                .doFilter(
                        new MockHttpServletRequest(),
                        response,
                        (request, ignored) ->
                                ((HttpServletRequest) request).getSession().setAttribute("user", "ann"));
        return response.getHeader("Set-Cookie");
    }

    private static Duration timeout(ApplicationContext context) {
        return context.getBean(ElastickvSessionRepository.class).createSession().getMaxInactiveInterval();
    }

    /** Spring Boot 4 has no session auto-configuration unless the application adds a separate module. */
    @ParameterizedTest
    @ValueSource(strings = {BOOT, "none"})
    void sessionsAreStoredAndTheCookieSettingsApply(String ofBoot) {
        application(ofBoot)
                .withPropertyValues(COOKIE)
                .withPropertyValues("elastickv.session.map-name=" + ofBoot)
                .run(context -> {
                    assertThat(cookieOfNewSession(context))
                            .startsWith("CART=")
                            .contains("Secure", "SameSite=Strict", "Domain=shop.example", "Path=/shop")
                            .contains("Max-Age=90", "Partitioned")
                            .doesNotContain("HttpOnly");
                    assertThat(node.map(ofBoot, Codecs.utf8(), Codecs.bytes()).size())
                            .isPositive();
                    assertThat(context).hasSingleBean(DelegatingFilterProxyRegistrationBean.class);
                    assertThat(context.getBean(DelegatingFilterProxyRegistrationBean.class)
                                    .determineDispatcherTypes())
                            .contains(DispatcherType.ERROR, DispatcherType.ASYNC);
                });
    }

    @Test
    void theCookieIsSafeByDefault() {
        application()
                .run(context -> assertThat(cookieOfNewSession(context))
                        .startsWith("SESSION=")
                        .contains("HttpOnly", "SameSite=Lax"));
    }

    @ParameterizedTest
    @CsvSource({"'', '', PT30M", "90, '', PT90S", "5m, 2h, PT2H", "0, '', PT-1S"})
    void theTimeoutComesFromTheStandardProperties(String ofServer, String ofSession, Duration expected) {
        application()
                .withPropertyValues("server.servlet.session.timeout=" + ofServer, "spring.session.timeout=" + ofSession)
                .run(context -> assertThat(timeout(context)).isEqualTo(expected));
    }

    @ParameterizedTest
    @ValueSource(strings = {BOOT, "none"})
    void theSettingsAlsoApplyToARepositoryThatTheApplicationDeclares(String ofBoot) {
        application(ofBoot)
                .withUserConfiguration(OwnRepository.class)
                .withPropertyValues(COOKIE)
                .withPropertyValues("server.servlet.session.timeout=7m")
                .run(context -> {
                    assertThat(context).getBeanNames(SessionRepository.class).containsExactly("sessions");
                    assertThat(timeout(context)).hasMinutes(7);
                    assertThat(cookieOfNewSession(context)).contains("Secure", "SameSite=Strict");
                });
    }

    @Test
    void aTimeoutThatTheApplicationSetsInCodeWins() {
        application()
                .withBean(ElastickvSessionRepository.class, () -> {
                    var repository = new ElastickvSessionRepository(node, "own");
                    repository.setDefaultMaxInactiveInterval(Duration.ofMinutes(3));
                    return repository;
                })
                .withPropertyValues("server.servlet.session.timeout=7m")
                .run(context -> assertThat(timeout(context)).hasMinutes(3));
    }

    @Test
    void aListenerBeanIsNotifiedOfANewSession() {
        List<String> created = new CopyOnWriteArrayList<>();
        application()
                .withBean(HttpSessionListener.class, () -> new HttpSessionListener() {
                    @Override
                    public void sessionCreated(HttpSessionEvent event) {
                        created.add(event.getSession().getId());
                    }
                })
                // The repository waits only briefly for its subscription to session changes. Sessions that are created
                // before the subscription is active may produce no event.
                .run(context -> await().atMost(Duration.ofSeconds(60)).until(() -> {
                    cookieOfNewSession(context);
                    return !created.isEmpty();
                }));
    }

    @Test
    void anotherRepositoryIsLeftAlone() {
        application()
                .withBean(MapSessionRepository.class, () -> new MapSessionRepository(new HashMap<>()))
                .run(context -> assertThat(context)
                        .hasSingleBean(SessionRepository.class)
                        .doesNotHaveBean(Filter.class));
    }

    @Test
    void anotherStoreOnTheClassPathWinsUnlessElastickvIsEnabled() {
        var withRedis = application()
                .withClassLoader(new URLClassLoader(new URL[0], getClass().getClassLoader()) {
                    @Override
                    public Class<?> loadClass(String name) throws ClassNotFoundException {
                        return name.endsWith(".RedisSessionRepository") ? redisStandIn(name) : super.loadClass(name);
                    }

                    private synchronized Class<?> redisStandIn(String name) {
                        Class<?> loaded = findLoadedClass(name);
                        if (loaded != null) {
                            return loaded;
                        }
                        var writer = new ClassWriter(0);
                        writer.visit(
                                Opcodes.V17,
                                Opcodes.ACC_PUBLIC,
                                name.replace('.', '/'),
                                null,
                                "java/lang/Object",
                                null);
                        byte[] bytes = writer.toByteArray();
                        return defineClass(name, bytes, 0, bytes.length);
                    }
                });
        withRedis.run(context -> assertThat(context).doesNotHaveBean(SessionRepository.class));
        withRedis
                .withPropertyValues("elastickv.session.enabled=true")
                .run(context -> assertThat(context).hasSingleBean(ElastickvSessionRepository.class));
    }

    @Test
    void nothingIsConfiguredWithoutTheModule() {
        application()
                .withClassLoader(new FilteredClassLoader("io.elastickv.spring.session"))
                .run(context -> assertThat(context).doesNotHaveBean(Filter.class));
    }
}
