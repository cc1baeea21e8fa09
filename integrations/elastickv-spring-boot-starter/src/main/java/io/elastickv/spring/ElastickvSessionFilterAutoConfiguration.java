package io.elastickv.spring;

import io.elastickv.spring.session.ElastickvSessionRepository;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.ServletContext;
import jakarta.servlet.SessionCookieConfig;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.web.servlet.DelegatingFilterProxyRegistrationBean;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.session.web.http.CookieSerializer;
import org.springframework.session.web.http.DefaultCookieSerializer;
import org.springframework.session.web.http.SessionRepositoryFilter;
import org.springframework.util.StringUtils;

/**
 * Registers the servlet filter and applies the cookie settings for an Elastickv session repository. Spring Boot 4 does
 * both only if its separate session module is present. This class runs after that module, and configures whatever is
 * still missing.
 */
@AutoConfiguration(
        after = ElastickvSessionAutoConfiguration.class,
        afterName = {BootClasses.SESSION_3, BootClasses.SESSION_4})
@ConditionalOnClass({ElastickvSessionRepository.class, SessionRepositoryFilter.class})
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(ElastickvSessionRepository.class)
final class ElastickvSessionFilterAutoConfiguration {
    private static final String COOKIE = "server.servlet.session.cookie.";
    private static final String FILTER = "springSessionRepositoryFilter";

    /**
     * The attribute name is copied from Spring Session. Referring to Spring Session's constant would load a class that
     * needs Spring Security.
     */
    private static final String REMEMBER_ME = "org.springframework.session.security.web.authentication"
            + ".SpringSessionRememberMeServicesREMEMBER_ME_LOGIN_ATTR";

    @Bean
    @ConditionalOnMissingBean
    CookieSerializer elastickvCookieSerializer(Environment environment, ObjectProvider<ServletContext> contexts) {
        DefaultCookieSerializer cookie = new DefaultCookieSerializer();
        cookie.setRememberMeRequestAttribute(REMEMBER_ME);
        contexts.ifUnique(context -> copyContainerSettings(context, cookie));
        Binder binder = Binder.get(environment);
        binder.bind(COOKIE + "name", String.class).ifBound(cookie::setCookieName);
        binder.bind(COOKIE + "domain", String.class).ifBound(cookie::setDomainName);
        binder.bind(COOKIE + "path", String.class).ifBound(cookie::setCookiePath);
        binder.bind(COOKIE + "http-only", Boolean.class).ifBound(cookie::setUseHttpOnlyCookie);
        binder.bind(COOKIE + "secure", Boolean.class).ifBound(cookie::setUseSecureCookie);
        binder.bind(COOKIE + "partitioned", Boolean.class).ifBound(cookie::setPartitioned);
        binder.bind(COOKIE + "same-site", SameSite.class)
                .ifBound(value -> cookie.setSameSite(
                        value == SameSite.OMITTED
                                ? null
                                : StringUtils.capitalize(value.name().toLowerCase(Locale.ROOT))));
        ElastickvSessionAutoConfiguration.seconds(environment, COOKIE + "max-age")
                .ifPresent(age -> cookie.setCookieMaxAge(Math.toIntExact(age.toSeconds())));
        return cookie;
    }

    /**
     * Copies the servlet container's session cookie settings to the cookie serializer. Spring Session copies these
     * settings itself only if no serializer bean exists.
     */
    private static void copyContainerSettings(ServletContext context, DefaultCookieSerializer cookie) {
        SessionCookieConfig container;
        try {
            container = context.getSessionCookieConfig();
        } catch (UnsupportedOperationException e) {
            // A servlet container may refuse to show its cookie settings to a listener that was added programmatically.
            // The cookie settings from the application's properties still apply.
            return;
        }
        Optional.ofNullable(container.getName()).ifPresent(cookie::setCookieName);
        Optional.ofNullable(container.getDomain()).ifPresent(cookie::setDomainName);
        Optional.ofNullable(container.getPath()).ifPresent(cookie::setCookiePath);
        if (container.getMaxAge() != -1) {
            cookie.setCookieMaxAge(container.getMaxAge());
        }
    }

    /** The values of the {@code same-site} property. Spring Boot 4 has its own enum in an optional module. */
    enum SameSite {
        OMITTED,
        NONE,
        LAX,
        STRICT
    }

    @Bean
    FilterRegistrationBean<StatusRequestFilter> elastickvStatusRequestFilterRegistration(Environment environment) {
        var registration = new FilterRegistrationBean<>(new StatusRequestFilter(environment));
        registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
        registration.setDispatcherTypes(DispatcherType.REQUEST, DispatcherType.ERROR);
        return registration;
    }

    /** Registers the filter for error pages and asynchronous requests too, because these also use the session. */
    @Bean
    @ConditionalOnBean(name = {ElastickvSessionAutoConfiguration.REPOSITORY, FILTER})
    @ConditionalOnMissingBean(name = "sessionRepositoryFilterRegistration")
    DelegatingFilterProxyRegistrationBean elastickvSessionFilterRegistration(Environment environment) {
        Binder binder = Binder.get(environment);
        var registration = new DelegatingFilterProxyRegistrationBean(FILTER);
        registration.setOrder(binder.bind("spring.session.servlet.filter-order", Integer.class)
                .orElse(SessionRepositoryFilter.DEFAULT_ORDER));
        Set<DispatcherType> types = binder.bind(
                        "spring.session.servlet.filter-dispatcher-types", Bindable.setOf(DispatcherType.class))
                .orElse(EnumSet.of(DispatcherType.ASYNC, DispatcherType.ERROR, DispatcherType.REQUEST));
        registration.setDispatcherTypes(EnumSet.copyOf(types));
        return registration;
    }
}
