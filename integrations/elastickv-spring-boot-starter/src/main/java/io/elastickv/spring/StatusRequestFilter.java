package io.elastickv.spring;

import io.elastickv.embedded.internal.shared.StatusRequest;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Marks the requests for the status page as a {@link StatusRequest}, before the filters that use the session run. */
final class StatusRequestFilter implements Filter {
    private final Set<String> paths;

    StatusRequestFilter(Environment environment) {
        Binder binder = Binder.get(environment);
        String page = Stream.of(
                        binder.bind("spring.mvc.servlet.path", String.class).orElse(""),
                        binder.bind("management.endpoints.web.base-path", String.class)
                                .orElse("actuator"),
                        binder.bind("management.endpoints.web.path-mapping.elastickvstatus", String.class)
                                .orElse("elastickvstatus"))
                .flatMap(path -> Stream.of(StringUtils.tokenizeToStringArray(path, "/")))
                .collect(Collectors.joining("/", "/", ""));
        this.paths = Set.of(page, page + "/data");
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        if (request instanceof HttpServletRequest http && isForStatusPage(http)) {
            try (StatusRequest ignored = StatusRequest.begin()) {
                chain.doFilter(request, response);
            }
        } else {
            chain.doFilter(request, response);
        }
    }

    /**
     * Compares the exact, undecoded path, because an outdated session must not authorize any other request. The error
     * page of a status request counts too, because it carries the challenge for a password.
     */
    private boolean isForStatusPage(HttpServletRequest request) {
        Object uri = request.getDispatcherType() == DispatcherType.ERROR
                ? request.getAttribute(RequestDispatcher.ERROR_REQUEST_URI)
                : request.getRequestURI();
        String context = request.getContextPath();
        return request.getMethod().equals("GET")
                && uri instanceof String path
                && path.startsWith(context)
                && paths.contains(path.substring(context.length()));
    }
}
