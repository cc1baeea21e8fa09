package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.LocalCluster;
import io.micrometer.observation.ObservationRegistry;
import jakarta.servlet.Filter;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

/** Cuts an instance off from the cluster. The request timeout is longer than the test, so no call may wait for it. */
@Tag("ci")
@Timeout(150)
class SessionOutageIT {
    private static final String PAGE = "/manage/elastickvstatus";

    @Test
    void onlyTheStatusPageKeepsItsSessionDuringAnOutage() {
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(1)
                .requestTimeout(Duration.ofMinutes(10))
                .startAndAwaitReady()) {
            Applications.on(cluster.node(0), new WebApplicationContextRunner())
                    .withBean(ObservationRegistry.class, ObservationRegistry::create)
                    .withPropertyValues("management.endpoints.web.base-path=/manage/", "elastickv.observe-calls=true")
                    .run(context -> {
                        Cookie admin = request(context, "/login").getCookie("SESSION");
                        assertThat(request(context, "/shop", admin).getHeader("user"))
                                .isEqualTo("admin");

                        cluster.isolate(0);
                        for (String path : List.of("/shop", PAGE + "/../shutdown", "/shop" + PAGE)) {
                            assertThatThrownBy(() -> request(context, path, admin))
                                    .isInstanceOf(UnavailableException.class);
                        }
                        assertThatThrownBy(() -> request(context, "/login")).isInstanceOf(UnavailableException.class);
                        assertThat(request(context, PAGE, admin).getHeader("user"))
                                .isEqualTo("admin");
                        assertThat(request(context, PAGE + "/data", admin).getHeader("user"))
                                .isEqualTo("admin");
                        assertThat(request(context, PAGE).getHeader("user")).isEqualTo("nobody");

                        cluster.heal();
                        await().atMost(Duration.ofSeconds(60))
                                .ignoreException(UnavailableException.class)
                                .until(() -> "admin"
                                        .equals(request(context, "/shop", admin).getHeader("user")));
                    });
        }
    }

    /** Uses the session as Spring Security does, which also creates a session for an anonymous request. */
    private static MockHttpServletResponse request(ApplicationContext context, String path, Cookie... cookies)
            throws Exception {
        var request = new MockHttpServletRequest("GET", path);
        request.setCookies(cookies);
        var response = new MockHttpServletResponse();
        Filter status = context.getBean("elastickvStatusRequestFilterRegistration", FilterRegistrationBean.class)
                .getFilter();
        Filter sessions = context.getBean("springSessionRepositoryFilter", Filter.class);
        status.doFilter(
                request,
                response,
                (marked, same) -> sessions.doFilter(marked, same, (inner, ignored) -> {
                    HttpSession session = ((HttpServletRequest) inner).getSession();
                    if (path.equals("/login")) {
                        session.setAttribute("user", "admin");
                    }
                    response.setHeader("user", Objects.toString(session.getAttribute("user"), "nobody"));
                }));
        return response;
    }
}
